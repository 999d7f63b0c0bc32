package archiver

import (
	"bytes"
	"context"
	"slices"
	"sync"

	"holdfast/snapshot"
)

// Changes returns what a finished call of Paths has counted: nil without Options.Compare, or if a part
// of that tree could not be read. A dry run judges files by their metadata.
func (a *Archiver) Changes() *snapshot.Changes {
	run := a.run.Load()
	if run == nil || run.options.Compare == nil || run.options.Compare.Err() != nil {
		return nil
	}
	counts := run.changes.counts
	return &counts
}

type changeTally struct {
	mu     sync.Mutex
	counts snapshot.Changes
}

func (t *changeTally) add(of snapshot.Type, c snapshot.Change, count int64) {
	if of != snapshot.File && of != snapshot.Dir {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	counts := &t.counts.Files
	if of == snapshot.Dir {
		counts = &t.counts.Dirs
	}
	switch c {
	case snapshot.ChangeNew:
		counts.New += count
	case snapshot.ChangeModified:
		counts.Modified += count
	case snapshot.ChangeNone:
		counts.Unchanged += count
	}
}

// recall gives a slot of d its earlier node. Only the walk calls it.
func (d *pendingDir) recall(ctx context.Context, s *slot, path string) {
	if d.run.options.Compare == nil {
		return
	}
	if n := d.run.options.Compare.findPath(ctx, path); n != nil {
		d.mu.Lock()
		defer d.mu.Unlock()
		s.old = n
	}
}

// compare counts and reports a finished node. The caller holds d.mu.
func (d *pendingDir) compare(ctx context.Context, s *slot) {
	r, n := d.run, &s.node
	if r.options.Compare == nil {
		return
	}
	change := r.changeOf(ctx, s)
	d.compared++
	if change == snapshot.ChangeNone {
		d.unchanged++
	}
	r.changes.add(n.Type, change, 1)
	if r.sink != nil || r.options.Compare.Err() == nil { // else a dry run would call new what it cannot look up
		r.report.Tell(snapshot.Event{Path: d.path + "/" + string(n.Name), Type: n.Type, Action: snapshot.Compared, Size: n.Size, Change: change})
	}
}

func (r *archiving) changeOf(ctx context.Context, s *slot) snapshot.Change {
	switch {
	case s.old == nil || s.old.Type != s.node.Type:
		return snapshot.ChangeNew
	case equalStat(&s.node, s.old) && r.equalInside(ctx, s):
		return snapshot.ChangeNone
	}
	return snapshot.ChangeModified
}

// equalInside compares content and attributes. A dry run opens no file and has no tree IDs; it
// finishes every node in the walk's goroutine, and so may use Compare here.
func (r *archiving) equalInside(ctx context.Context, s *slot) bool {
	n, old := &s.node, s.old
	switch {
	case r.sink == nil && n.Type == snapshot.File:
		return true
	case !slices.EqualFunc(n.Xattrs, old.Xattrs, func(a, b snapshot.Xattr) bool { return bytes.Equal(a.Name, b.Name) && bytes.Equal(a.Value, b.Value) }):
		return false
	case r.sink == nil && n.Type == snapshot.Dir:
		return s.dir.unchanged == s.dir.compared && s.dir.unchanged == r.options.Compare.entries(ctx, s.dir.path)
	}
	return n.Tree == old.Tree && bytes.Equal(n.Content, old.Content) && bytes.Equal(n.List, old.List) && slices.Equal(n.Extents, old.Extents)
}

func equalStat(n *snapshot.Node, o *snapshot.Node) bool {
	return n.Mode == o.Mode && n.MTime == o.MTime && n.CTime == o.CTime && n.Inode == o.Inode && n.Size == o.Size &&
		n.UID == o.UID && n.GID == o.GID && n.User == o.User && n.Group == o.Group &&
		n.Dev == o.Dev && n.Link == o.Link && bytes.Equal(n.Target, o.Target)
}
