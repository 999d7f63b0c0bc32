package carry

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"holdfast/internal/ident"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/object"
)

// This file holds the rule of how a move carries a snapshot with lost files.
//
// The copy counts each lost path as unread, so it has more of those than its original. A restore warns of them, and
// no later run takes the copy for a whole one.

// Bounds of the paths that are named, in one snapshot and in Copy.Lacks.
const (
	mostLacks     = 1000
	mostLackBytes = 1 << 19
)

// Lack is a file, folder or object that the copies of some snapshots do not have.
type Lack struct {
	Snapshot  catalog.Snapshot // one of them
	Snapshots int
	Path      string
	Object    ident.CID // zero unless it comes from put
	Err       error
}

// isLost reports whether no node that is away can bring the data back.
func isLost(err error) bool {
	return errors.Is(err, object.ErrLost) && !errors.Is(err, object.ErrOutOfReach)
}

// gaps is nil unless it is a move: a plain copy takes a snapshot whole or not at all.
func (sel Selection) gaps() *snapshot.Gaps {
	if !sel.everything {
		return nil
	}
	return &snapshot.Gaps{Lost: isLost}
}

func (p pair) incomplete() bool { return p.to.UnreadCount() > p.from.UnreadCount() }

// lacking is what the copy of one snapshot does not have.
type lacking struct {
	snap         catalog.Snapshot
	objects      map[string]ident.CID // those that it has, by path
	named        []Lack
	count, bytes int
}

// watchGaps begins a new list of what c.gaps finds.
func (c *Copy) watchGaps(snap catalog.Snapshot) *lacking {
	l := &lacking{snap: snap, objects: snap.ObjectsByPath()}
	if c.gaps != nil {
		c.gaps.Found = l.add
	}
	return l
}

func (l *lacking) add(at string, why error) {
	if l.count, l.bytes = l.count+1, l.bytes+len(at); l.count <= mostLacks && l.bytes <= mostLackBytes {
		l.named = append(l.named, Lack{l.snap, 1, at, l.objects[at], why})
	}
	delete(l.objects, at)
}

// mark enters the gaps in the description of the copy. It fails for a put that has no object left.
func (l *lacking) mark(info snapshot.Snapshot) (snapshot.Snapshot, error) {
	if l.count == 0 {
		return info, nil
	}
	info.Unread, info.Stats.Unread = slices.Clone(info.Unread), info.Stats.Unread+int64(l.count)
	for _, k := range l.named[:min(len(l.named), snapshot.MaxUnread-len(info.Unread))] {
		info.Unread = append(info.Unread, snapshot.Unread{Path: []byte(k.Path), Error: "its data was lost before the vault was moved"})
	}
	if !info.Object.Defined() {
		return info, nil
	}
	paths := info.Paths // a claim to a lost object would hide a good one in another put
	info.Paths, info.Objects = nil, nil
	for _, p := range paths {
		if id, has := l.objects[path.Clean("/"+string(p))]; has {
			info.Paths, info.Objects = append(info.Paths, p), append(info.Objects, id)
		}
	}
	if len(info.Objects) == 0 {
		return info, fmt.Errorf("%w: %w", object.ErrUnreadable, object.ErrLost)
	}
	info.Object = info.Objects[0]
	return info, nil
}

// noteLacks adds to Lacks, which has each path of a device once.
func (c *Copy) noteLacks(l *lacking) {
	c.MoreLacks = c.MoreLacks || l.count > len(l.named)
	for _, k := range l.named {
		switch i := slices.IndexFunc(c.Lacks, func(o Lack) bool {
			return o.Path == k.Path && o.Object == k.Object && o.Snapshot.Link.Entry.Lane == k.Snapshot.Link.Entry.Lane
		}); {
		case i >= 0:
			c.Lacks[i].Snapshots++
		case len(c.Lacks) < mostLacks:
			c.Lacks = append(c.Lacks, k)
		default:
			c.MoreLacks = true
		}
	}
}

// onlyIncomplete returns the newest of a snapshot's copies, if all that are not deleted lack files.
func (c *Copy) onlyIncomplete(snap catalog.Snapshot, copies []catalog.Snapshot) (newest pair, only bool) {
	for _, made := range copies {
		if c.origins.deleted(made) {
			continue
		}
		if newest, only = (pair{snap, made}), true; !newest.incomplete() {
			return pair{}, false
		}
	}
	return newest, only
}

// planIncomplete decides about a snapshot whose copy lacks files. A move copies it again only if one of them is back.
func (c *Copy) planIncomplete(ctx context.Context, p pair, sel Selection) {
	if !sel.everything || sel.skip[p.from.Link.CID] {
		err := fmt.Errorf("its copy %.8s lacks lost files; only holdfast vault move tries them again", p.to.ID())
		c.Skipped = append(c.Skipped, Skipped{p.from, err})
		return
	}
	if p.to.Rewrites() > p.from.Rewrites() { // files that were taken out would seem to be back
		c.Skipped = append(c.Skipped, Skipped{p.from, onlyRewritten(p.to)})
		return
	}
	l := c.watchGaps(p.from)
	back, err := c.isBack(ctx, p)
	if back {
		c.Todo = append(c.Todo, p.from)
		return
	}
	if err != nil {
		l.add("/", fmt.Errorf("its copy %.8s lacks files, and cannot be compared now: %w", p.to.ID(), err))
	}
	c.noteLacks(l)
	c.notePresent(p.from, []catalog.Snapshot{p.to})
}

func (c *Copy) isBack(ctx context.Context, p pair) (bool, error) {
	from, err := c.from.Catalog.Read(ctx, p.from, nil)
	if err != nil {
		return false, err
	}
	defer from.Close()
	to, err := c.to.Catalog.Read(ctx, p.to, nil)
	if err != nil {
		return false, err
	}
	defer to.Close()
	return c.gaps.Back(ctx, p.trees(from, to))
}
