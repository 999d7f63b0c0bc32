package archiver

import (
	"context"
	"path/filepath"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// walkSources goes down from the root to what was given. Directories on the way
// are stored with what is known of them, and nothing else in them.
func (r *archiving) walkSources(ctx context.Context, s *sources, d *pendingDir) {
	if s.given { // the root itself
		r.walkRoot(ctx, s, d)
	} else {
		r.walkChildren(ctx, s, d)
	}
	d.leave(ctx)
}

func (r *archiving) walkChildren(ctx context.Context, s *sources, d *pendingDir) {
	if d.earlier != nil {
		d.noteDatabases(s.merge(nil))
	}
	var journals []visit // of the given files so far
	for _, c := range s.sorted() {
		if ctx.Err() != nil {
			return
		}
		journals = r.visitJournalsBefore(ctx, journals, c.name)
		if !c.given {
			r.walkAncestor(ctx, c, d)
			continue
		}
		in := r.systems.Folder(filepath.Dir(c.path))
		v := visit{in: in, name: filepath.Base(c.path), src: c, parent: d}
		r.visit(ctx, v)
		journals = append(journals, v.neededJournals(ctx)...)
	}
	r.visitJournalsBefore(ctx, journals, "")
}

func (r *archiving) walkAncestor(ctx context.Context, s *sources, parent *pendingDir) {
	d := newPendingDir(r, parent, r.ancestor(s))
	parent.recall(ctx, d.slot, d.path)
	d.source = s
	d.slot.way = true
	if s.inGiven() {
		r.omit(d.path)
	}
	r.walkSources(ctx, s, d)
}

// walkRoot walks the whole file system.
func (r *archiving) walkRoot(ctx context.Context, s *sources, d *pendingDir) {
	f, err := filesys.OpenFolder(s.path)
	if err != nil {
		r.skip("/", snapshot.Dir, err)
		return
	}
	defer f.Release()
	f.SetOn(r.systems.Folder(s.path).On())
	var dev filesys.Identity
	if info, err := f.Stat(); err == nil {
		_, dev, _ = r.owners.Meta("root", info)
	}
	d.dev = dev
	r.found.Add(1)
	r.walkFolder(ctx, f, visit{src: s, dev: dev}, d)
}

// ancestor describes a directory on the way to a given path; a symbolic link
// there counts as the directory that it leads to.
func (r *archiving) ancestor(s *sources) snapshot.Node {
	info, err := r.systems.Stat(s.path)
	if err == nil && info.IsDir() {
		n, _, _ := r.owners.Meta(s.name, info)
		path := s.path
		if real, err := r.systems.Resolve(path); err == nil {
			r.noteFollowed(s, real)
			path = real // the ACL belongs with the mode
		}
		n.Xattrs, _ = r.systems.Folder(filepath.Dir(path)).XattrsOf(filepath.Base(path))
		return n
	}
	return snapshot.Node{Name: []byte(s.name), Type: snapshot.Dir, Mode: 0o700, MTime: snapshot.TimeOf(r.options.Now())}
}
