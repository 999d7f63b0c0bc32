package snapshot

import (
	"context"
	"path/filepath"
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
		in := r.systems.folder(filepath.Dir(c.path))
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
	f, err := openFolder(s.path)
	if err != nil {
		r.skip("/", Dir, err)
		return
	}
	defer f.release()
	f.on = r.systems.folder(s.path).on
	var dev identity
	if info, err := f.stat(); err == nil {
		_, dev, _ = r.owners.meta("root", info)
	}
	d.dev = dev
	r.found.Add(1)
	r.walkFolder(ctx, f, visit{src: s, dev: dev}, d)
}

// ancestor describes a directory on the way to a given path; a symbolic link
// there counts as the directory that it leads to.
func (r *archiving) ancestor(s *sources) Node {
	info, err := r.systems.stat(s.path)
	if err == nil && info.IsDir() {
		n, _, _ := r.owners.meta(s.name, info)
		path := s.path
		if real, err := r.systems.resolve(path); err == nil {
			r.noteFollowed(s, real)
			path = real // the ACL belongs with the mode
		}
		n.Xattrs, _ = r.systems.folder(filepath.Dir(path)).xattrsOf(filepath.Base(path))
		return n
	}
	return Node{Name: []byte(s.name), Type: Dir, Mode: 0o700, MTime: TimeOf(r.options.Now())}
}
