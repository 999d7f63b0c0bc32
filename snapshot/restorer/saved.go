package restorer

import (
	"context"
	"io/fs"
	"time"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// This file tells whether the content of something in the target is saved. Dates only choose where Past looks.

// origin says where the content of something in the target is saved.
type origin int

const (
	unsaved    origin = iota // nowhere that is known
	inSnapshot               // in the snapshot that is restored
	inEarlier                // in an earlier one, at the same path
)

// existingItem is something in the target.
type existingItem struct {
	in      *filesys.Folder
	name    string
	path    string // in the snapshot
	info    fs.FileInfo
	visited time.Time // see sought
	inSet   bool
}

// existing describes an entry of the directory that stands for a name in the snapshot.
func (d *place) existing(name, path string, info fs.FileInfo) existingItem {
	return existingItem{in: d.folder, name: name, path: path, info: info, visited: d.visited(), inSet: d.set != nil}
}

// visited returns the ctime that the directory had before this restore; zero where the system does not say.
func (d *place) visited() time.Time {
	var was snapshot.Node
	if d.was == nil || !filesys.FillSystem(&was, d.was).Known() {
		return time.Time{}
	}
	return was.CTime.Time()
}

// stamp changes when something is written or replaced.
type stamp struct {
	kind         fs.FileMode
	size         int64
	mtime, ctime snapshot.Time
	linked       bool // it has several names, so the restore itself may change its ctime
}

func stampOf(in *filesys.Folder, name string, info fs.FileInfo) stamp {
	var n snapshot.Node
	id := filesys.FillSystem(&n, info)
	if !id.Known() {
		n.CTime = in.ChangeTime(name, info)
	}
	return stamp{info.Mode().Type(), info.Size(), snapshot.TimeOf(info.ModTime()), n.CTime, id.Links() > 1}
}

// stillHolds reports whether something has not been written between this stamp and a later one.
func (s stamp) stillHolds(now stamp) bool {
	if s.linked {
		now.ctime, now.linked = s.ctime, true
	}
	return s == now
}

// finding is the key under which Past remembers an origin.
type finding struct {
	path  string
	stamp stamp
}

// originOf compares an item with the snapshot's node, which may be nil, and then with earlier ones. The error is that of the
// snapshot's source. Only the walk calls it.
func (r *restoring) originOf(ctx context.Context, item existingItem, wanted *snapshot.Node) (origin, error) {
	past := r.options.Past
	key := finding{item.path, stampOf(item.in, item.name, item.info)}
	if past == nil || r.options.KeepOlder {
		return r.originIn(ctx, item, wanted)
	}
	if known, ok := past.findings[key]; ok {
		return known, nil
	}
	found, err := r.originIn(ctx, item, wanted)
	if err != nil {
		return unsaved, err
	}
	if found == unsaved && r.wasEarlier(ctx, item, key.stamp, wanted) {
		found = inEarlier
	}
	if past.findings == nil {
		past.findings = map[finding]origin{}
	}
	past.findings[key] = found
	return found, nil
}

// originIn is originOf without the earlier snapshots.
func (r *restoring) originIn(ctx context.Context, item existingItem, wanted *snapshot.Node) (origin, error) {
	if wanted == nil {
		return unsaved, nil
	}
	same, err := r.equals(ctx, item, r.src, wanted)
	if !same {
		return unsaved, err
	}
	return inSnapshot, nil
}

func (r *restoring) wasEarlier(ctx context.Context, item existingItem, now stamp, wanted *snapshot.Node) bool {
	query := sought{path: item.path, modified: item.info.ModTime(), written: now.ctime.Time(), visited: item.visited}
	if wanted != nil {
		query.wanted = wanted.MTime.Time()
	}
	return r.options.Past.has(ctx, query, func(src snapshot.Source, n *snapshot.Node) bool {
		if wanted != nil && n.Body() == wanted.Body() { // it was compared already
			return false
		}
		same, _ := r.equals(ctx, item, src, n) // in doubt it differs
		return same
	})
}

// isEarlier reports whether an earlier snapshot has an item that this one lacks, or has as a folder.
func (r *restoring) isEarlier(ctx context.Context, item existingItem) bool {
	found, _ := r.originOf(ctx, item, nil) // without a node there is no error
	return found == inEarlier
}

// equals reports whether an item has a node's type and content. Any two folders are equal.
func (r *restoring) equals(ctx context.Context, item existingItem, src snapshot.Source, n *snapshot.Node) (bool, error) {
	if n.Type != snapshot.File {
		return isSameNonFile(item.in, item.name, n, item.info), nil
	}
	if !item.info.Mode().IsRegular() || r.options.Check == nil {
		return false, nil
	}
	if item.info.Size() == n.Size {
		same, err := r.readsAs(ctx, src, item.in, item.name, n)
		if same || err != nil {
			return same, err
		}
	}
	return item.inSet && stagesSame(ctx, item, src, n), nil
}
