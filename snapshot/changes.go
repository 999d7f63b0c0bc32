package snapshot

import (
	"bytes"
	"context"
	"slices"
	"sync"
)

// Change is how a node differs from the one at its path in an earlier tree.
type Change string

// A node of another type is new. A directory is modified if anything in or below it differs.
const (
	ChangeNew      Change = "new"
	ChangeModified Change = "modified"
	ChangeNone     Change = "unchanged"
)

// ChangeCounts counts the nodes of one type by their Change.
type ChangeCounts struct {
	New       int64 `cbor:"new"`
	Modified  int64 `cbor:"modified"`
	Unchanged int64 `cbor:"unchanged"`
}

// Changes compares a tree with the previous one of its source.
type Changes struct {
	Files ChangeCounts `cbor:"files"`
	Dirs  ChangeCounts `cbor:"dirs"`
}

func (c Changes) valid() bool {
	return min(c.Files.New, c.Files.Modified, c.Files.Unchanged, c.Dirs.New, c.Dirs.Modified, c.Dirs.Unchanged) >= 0
}

// Changes returns what a finished call of Paths has counted: nil without Options.Compare, or if a part
// of that tree could not be read. A dry run judges files by their metadata.
func (a *Archiver) Changes() *Changes {
	run := a.run.Load()
	if run == nil || run.options.Compare == nil || run.options.Compare.Err() != nil {
		return nil
	}
	counts := run.changes.counts
	return &counts
}

type changeTally struct {
	mu     sync.Mutex
	counts Changes
}

func (t *changeTally) add(of Type, c Change, count int64) {
	if of != File && of != Dir {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	counts := &t.counts.Files
	if of == Dir {
		counts = &t.counts.Dirs
	}
	switch c {
	case ChangeNew:
		counts.New += count
	case ChangeModified:
		counts.Modified += count
	case ChangeNone:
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
	if change == ChangeNone {
		d.unchanged++
	}
	r.changes.add(n.Type, change, 1)
	if r.sink != nil || r.options.Compare.Err() == nil { // else a dry run would call new what it cannot look up
		r.report.tell(Event{Path: d.path + "/" + string(n.Name), Type: n.Type, Action: Compared, Size: n.Size, Change: change})
	}
}

func (r *archiving) changeOf(ctx context.Context, s *slot) Change {
	switch {
	case s.old == nil || s.old.Type != s.node.Type:
		return ChangeNew
	case s.node.equalStat(s.old) && r.equalInside(ctx, s):
		return ChangeNone
	}
	return ChangeModified
}

// equalInside compares content and attributes. A dry run opens no file and has no tree IDs; it
// finishes every node in the walk's goroutine, and so may use Compare here.
func (r *archiving) equalInside(ctx context.Context, s *slot) bool {
	n, old := &s.node, s.old
	switch {
	case r.sink == nil && n.Type == File:
		return true
	case !slices.EqualFunc(n.Xattrs, old.Xattrs, func(a, b Xattr) bool { return bytes.Equal(a.Name, b.Name) && bytes.Equal(a.Value, b.Value) }):
		return false
	case r.sink == nil && n.Type == Dir:
		return s.dir.unchanged == s.dir.compared && s.dir.unchanged == r.options.Compare.entries(ctx, s.dir.path)
	}
	return n.Tree == old.Tree && bytes.Equal(n.Content, old.Content) && bytes.Equal(n.List, old.List) && slices.Equal(n.Extents, old.Extents)
}

func (n *Node) equalStat(o *Node) bool {
	return n.Mode == o.Mode && n.MTime == o.MTime && n.CTime == o.CTime && n.Inode == o.Inode && n.Size == o.Size &&
		n.UID == o.UID && n.GID == o.GID && n.User == o.User && n.Group == o.Group &&
		n.Dev == o.Dev && n.Link == o.Link && bytes.Equal(n.Target, o.Target)
}
