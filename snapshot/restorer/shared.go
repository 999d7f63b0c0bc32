package restorer

import (
	"hash/maphash"
	"io/fs"
	"slices"

	"holdfast/internal/syncmap"
	"holdfast/snapshot"
)

// Shared records what restores of several snapshots put into one target, so that each can tell the
// others' files from the user's. Time stamps cannot: many disks round them, and exFAT has no ctime.
// The restores run one after another, and only their walks use it. It holds hashes in place of
// paths, and only for folders where the snapshots can meet.
type Shared struct {
	seed  maphash.Seed
	times map[uint64]snapshot.Time // by sharedItem
	names map[uint64]uint64        // by folded path: the spelling that has the place

	access map[uint64]*snapshot.Node // by path; see accessBefore

	reserved syncmap.Map // see reserve; workers use it too
}

// NewShared returns an empty record, for one target.
func NewShared() *Shared {
	return &Shared{seed: maphash.MakeSeed(), times: map[uint64]snapshot.Time{}, names: map[uint64]uint64{}, access: map[uint64]*snapshot.Node{}}
}

// sharedItem is something in the target that is not a directory.
type sharedItem struct {
	at     string
	kind   snapshot.Type
	size   int64  // of a file
	target string // of a link
}

// sharedIn returns the record for a folder of the snapshot; nil if no other snapshot writes there.
func (r *restoring) sharedIn(path string) *Shared {
	if slices.ContainsFunc(r.options.Beside, func(s snapshot.Scope) bool { return s.Leads(path) || s.InGiven(path) }) {
		return r.options.Shared
	}
	return nil
}

// record notes what a job is going to write or keep.
func (j *restoreJob) record() {
	if s, n := j.dir.shared, &j.node; s != nil {
		s.times[maphash.Comparable(s.seed, sharedItem{j.at(), n.Type, n.Size, string(n.Target)})] = n.MTime
	}
}

// placed reports whether what is at a name is another snapshot's, and has not changed since.
func (d *place) placed(name string, info fs.FileInfo) bool {
	if d.shared == nil || info == nil {
		return false
	}
	item := sharedItem{at: d.at + "/" + name}
	item.kind, _ = snapshot.TypeOf(info.Mode())
	switch item.kind {
	case snapshot.File:
		item.size = info.Size()
	case snapshot.Symlink:
		item.target, _ = d.folder.Readlink(name) // no recorded link is without one
	}
	mtime, ok := d.shared.times[maphash.Comparable(d.shared.seed, item)]
	return ok && (item.kind != snapshot.File || d.disk.sameTime(info.ModTime(), mtime))
}

// accessBefore returns the permissions that a path had when the first snapshot came to it, so that one snapshot does
// not limit the next. Nil means that nothing was there.
func (s *Shared) accessBefore(at string, now *snapshot.Node) *snapshot.Node {
	if s == nil {
		return now
	}
	key := maphash.String(s.seed, at)
	if first, ok := s.access[key]; ok {
		return first
	}
	s.access[key] = now
	return now
}

// claimName reports whether a name may have its place on a disk that folds names: no snapshot has
// taken it for another spelling.
func (s *Shared) claimName(dir, name string) bool {
	if s == nil {
		return true
	}
	key, spelling := maphash.String(s.seed, dir+"/"+foldName(name)), maphash.String(s.seed, name)
	if first, ok := s.names[key]; ok {
		return first == spelling
	}
	s.names[key] = spelling
	return true
}
