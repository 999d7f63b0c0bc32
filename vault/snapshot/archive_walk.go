package snapshot

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// visit is one name that the walk has come to.
type visit struct {
	in     *folder
	name   string
	src    *sources // what was given there or below; nil for nothing
	dev    identity // of the given path that the walk began at
	parent *pendingDir
	again  bool // another directory had taken its place
	way    bool // it is stored and does not count as found

	marked   bool // its folder has a marker file
	excluded bool // a marker or a pattern leaves it out; never true of what was given
}

// path is the path in the snapshot.
func (v *visit) path() string { return v.parent.path + "/" + v.nodeName() }

// named reports whether the path itself was given: no rule leaves it out.
func (v *visit) named() bool { return v.src != nil && v.src.given }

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
		in := folderByPath(filepath.Dir(c.path))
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
	var dev identity
	if info, err := f.self.Stat(); err == nil {
		_, dev, _ = r.owners.meta("root", info)
	}
	d.dev = dev
	r.found.Add(1)
	r.walkFolder(ctx, f, visit{src: s, dev: dev}, d)
}

// ancestor describes a directory on the way to a given path; a symbolic link
// there counts as the directory that it leads to.
func (r *archiving) ancestor(s *sources) Node {
	info, err := os.Stat(s.path)
	if err == nil && info.IsDir() {
		n, _, _ := r.owners.meta(s.name, info)
		path := s.path
		if real, err := filepath.EvalSymlinks(path); err == nil {
			r.noteFollowed(path, real)
			path = real // the ACL belongs with the mode
		}
		n.Xattrs, _ = folderByPath(filepath.Dir(path)).xattrs(filepath.Base(path))
		return n
	}
	return Node{Name: []byte(s.name), Type: Dir, Mode: 0o700, MTime: TimeOf(r.options.Now())}
}

// visit stores one name, or lists it.
func (r *archiving) visit(ctx context.Context, v visit) {
	if ctx.Err() != nil || v.isJournalOf(ctx, storedCopy) {
		return
	}
	v.excluded = !v.named() && (v.marked || r.options.Exclude.matchItself(v.path()))
	v.parent.wanted = v.parent.wanted || !v.excluded
	if v.excluded && !v.marked {
		r.noteShown(v.path())
	}
	if typed := r.options.AsTyped; v.excluded && !v.marked && typed != nil && !typed.matchItself(v.path()) {
		r.skip(v.path(), "", errOrder)
	}
	if v.excluded && v.src == nil && !r.options.Exclude.asksAbout(v.path()) { // a share whose server is away would hold us up
		r.report.tell(Event{Path: v.path(), Action: Excluded})
		return
	}
	info, err := v.in.lstat(v.name)
	if err != nil {
		switch {
		case v.src == nil && r.leavesOutUnseen(&v, err):
			r.options.Exclude.leftOut(v.path())
			r.leaveOut(&v, "")
		case isGone(err) && (v.src == nil || v.src.inFolder() && v.in.self != nil):
			v.parent.ghosts = append(v.parent.ghosts, v.name)
		default:
			r.skip(v.path(), "", err)
			r.miss(v.path(), v.src)
			v.parent.obscure = true
		}
		return
	}
	if v.named() {
		r.visitNamed(ctx, v, info)
	} else {
		r.visitAs(ctx, v, info)
	}
}

// visitAs stores what info describes, unless a rule leaves it out.
func (r *archiving) visitAs(ctx context.Context, v visit, info fs.FileInfo) {
	n, id, ok := r.owners.meta(v.nodeName(), info)
	if !ok {
		r.skip(v.path(), "", fs.ErrInvalid)
		return
	}
	if v.named() {
		v.dev = id
	} else if r.leavesOut(&v, &n, id) {
		r.leaveOut(&v, n.Type)
		if n.Type == Dir {
			r.options.Exclude.leftOut(v.path())
		}
		if v.src != nil {
			r.walkAncestor(ctx, v.src, v.parent)
		}
		return
	}
	if n.Type == Symlink && v.src != nil && !v.src.given { // paths through it were given
		if !r.coversAll(v.src) {
			r.walkAncestor(ctx, v.src, v.parent)
			return
		}
	}
	switch n.Type {
	case Dir:
		r.visitDir(ctx, v, n, id, info)
	case File:
		v.parent.filled = v.parent.filled || n.Size > 0
		r.visitFile(ctx, v, n, id, info)
	default:
		r.visitOther(ctx, v, n)
	}
}

// leaveOut reports what a rule leaves out, and records it unless the recorded rules explain it.
func (r *archiving) leaveOut(v *visit, t Type) {
	if !v.excluded {
		r.omit(v.path())
	}
	r.report.tell(Event{Path: v.path(), Type: t, Action: Excluded})
}

// nodeName is the name in the snapshot, which differs from the one in the file
// system for a volume, and for a link that was given.
func (v *visit) nodeName() string {
	if v.named() {
		return v.src.name
	}
	return v.name
}

// lost counts something as vanished if an error says so and it is really gone. Anything
// else is listed, and so is a path that was given by itself.
func (r *archiving) lost(v *visit, path string, t Type, err error) {
	if (!v.named() || v.src.inFolder()) && isGone(err) && v.in.lacks(v.name) {
		r.vanish(v.parent, path, t)
		return
	}
	r.skip(path, t, err)
}

// How often a folder is asked again whether it still lists a name, and the pause between.
const (
	ghostLooks = 10
	ghostPause = 10 * time.Millisecond
)

// settleGhosts decides about names that a folder has listed and that were not found. If it
// lists them at every further look they are no files that were removed: some file systems cannot
// find a name that they show themselves. The journal of a database comes and goes.
func (r *archiving) settleGhosts(f *folder, d *pendingDir) {
	for look := 1; len(d.ghosts) > 0; look++ {
		names, err := f.again()
		if isGone(err) && f.removed() {
			names, err = nil, nil // its files have gone with it
		}
		d.ghosts = slices.DeleteFunc(d.ghosts, func(name string) bool {
			path := d.path + "/" + name
			switch _, listed := slices.BinarySearch(names, name); {
			case err != nil:
				r.skip(path, "", err)
				r.miss(path, d.source.under(name))
			case !listed || f.createdAgain(name):
				r.vanish(d, path, "")
			case look == ghostLooks:
				r.skip(path, "", errGhost)
				r.miss(path, d.source.under(name))
			default:
				return false
			}
			return true
		})
		if len(d.ghosts) > 0 {
			time.Sleep(ghostPause) //nolint:forbidigo // at most ghostLooks short pauses; there is no event to wait for
		}
	}
}

// leavesOut applies the rules to something that was not given by name.
func (r *archiving) leavesOut(v *visit, n *Node, id identity) bool {
	path := v.path()
	if v.excluded || n.Type == Dir && r.isOwnStore(v) {
		return true
	}
	for _, f := range r.options.Excludes {
		if f(path, n) {
			return true
		}
	}
	if n.Type == Dir && id.dev != v.parent.dev.dev && r.leavesOutServed(v) {
		return true
	}
	if n.Type != Dir && r.foreign(v, id) {
		r.notes.others.add(path)
		return true
	}
	if n.Type != Dir && r.isOfKernel(v, id) {
		r.notes.kernel.add(path)
		return true
	}
	return false
}

// leavesOutUnseen applies the rules to something of which the system tells nothing but err: a share
// whose server is away, or what a user has mounted for himself and root may not look at.
func (r *archiving) leavesOutUnseen(v *visit, err error) bool {
	path := v.path()
	switch {
	case v.excluded, r.leavesOutServed(v):
	case r.options.OneFileSystem && v.in.self != nil && v.in.mountedAt(v.name, false):
		r.notes.others.add(path)
	case errors.Is(err, fs.ErrPermission) && ofSession(path):
		r.notes.kernel.add(path)
	default:
		return false
	}
	return true
}

// leavesOutServed leaves out a mount of snapshots. A disk that used to be at its place is still missed.
func (r *archiving) leavesOutServed(v *visit) bool {
	if !v.in.servesSnapshots(v.name) {
		return false
	}
	r.notes.kernel.add(v.path())
	r.miss(v.path(), v.src)
	return true
}

// foreign reports whether something lies on another file system than the walk. Device
// numbers alone do not tell: a subvolume of btrfs has its own, and so may files of an overlay.
func (r *archiving) foreign(v *visit, id identity) bool {
	return r.options.OneFileSystem && id.known && v.dev.known && id.dev != v.dev.dev && !v.in.sameMount(v.name)
}

// isOfKernel reports whether something that was not given begins one of the kernel's own file
// systems.
func (r *archiving) isOfKernel(v *visit, id identity) bool {
	in := v.parent.dev
	return !v.named() && in.known && id.known && in.dev != id.dev && v.in.beginsKernel(v.name)
}

// lostAndFound is on every new disk, and only root can read it.
const lostAndFound = "lost+found"

func (r *archiving) visitDir(ctx context.Context, v visit, n Node, id identity, info fs.FileInfo) {
	path := v.path()
	if v.parent.level >= maxDepth-1 {
		r.skip(path, Dir, errDepth)
		return
	}
	foreign := r.foreign(&v, id)
	left := foreign || r.isOfKernel(&v, id)
	f, err := v.in.sub(v.name, info)
	if errors.Is(err, errReplaced) && !v.again {
		v.again = true
		r.visit(ctx, v)
		return
	}
	if err != nil && !left {
		r.lost(&v, path, Dir, err)
		r.miss(path, v.src)
		v.parent.obscure = v.parent.obscure || v.name != lostAndFound
		return
	}
	if err == nil {
		defer f.release()
		n.Xattrs = r.xattrs(path, func() ([]Xattr, error) { return fileXattrs(f.self) })
	}
	d := newPendingDir(r, v.parent, n)
	v.parent.recall(ctx, d.slot, path)
	d.dev = id
	if v.src != nil {
		d.source = v.src
	}
	mount := err == nil && v.beginsMount(id) && !isLayered(f.self)
	if mount && !v.named() {
		d.mounted = true
		r.mounts.enter(d)
	}
	if v.named() && !v.src.inFolder() || mount && !transientMount.MatchString(path) {
		d.origin = &origin{filepath.Join(v.in.path, v.name), info}
	}
	if left {
		r.omit(path)
		if foreign {
			r.notes.others.add(path)
		} else {
			r.notes.kernel.add(path)
		}
		r.options.Exclude.leftOut(path)
		r.walkChildren(ctx, v.src, d)
	} else {
		v.dev = id
		r.walkFolder(ctx, f, v, d)
	}
	v.parent.filled = v.parent.filled || d.filled
	v.parent.obscure = v.parent.obscure || d.obscure
	d.leave(ctx)
	r.count.Dirs.Add(1)
	r.report.tell(Event{Path: path, Type: Dir, Action: Done})
}

// walkFolder visits what is in a directory.
func (r *archiving) walkFolder(ctx context.Context, f *folder, v visit, d *pendingDir) {
	names, err := f.steadyNames()
	if isGone(err) && f.removed() {
		r.vanish(d, d.path, Dir)
	} else if err != nil {
		r.skip(d.path, Dir, err)
	}
	r.noteJournals(d, names)
	only, tagged := r.tagIn(f)
	if tagged {
		r.options.Exclude.leftOut(d.path)
	}
	for _, name := range v.src.merge(names) {
		if ctx.Err() != nil {
			return
		}
		under := v.src.under(name)
		if tagged && name != only && under == nil {
			r.report.tell(Event{Path: d.path + "/" + name, Action: Excluded})
			continue
		}
		r.visit(ctx, visit{in: f, name: name, src: under, dev: v.dev, parent: d, marked: tagged && name != only})
	}
	omitted := tagged || len(names) > 0 && !d.wanted && r.options.Exclude.empties(d.path)
	if omitted {
		r.omit(d.path)
	}
	if omitted && !tagged {
		r.reportSwallowed(&v, d.path)
	}
	delete(r.mounts.unseen, d.path)
	r.settleGhosts(f, d)
	// A mounted disk may hold data that was left out or could not be examined. If the rules have
	// changed and the disk is not blank, they explain why nothing of it is stored any more.
	explained := r.options.NewRules && !slices.Equal(names, []string{lostAndFound})
	ignored := tagged || omitted && !r.options.Exclude.takesBackIn(d.path, !explained)
	if !d.filled && (!d.mounted || !ignored && !d.obscure && !isScratch(f, d.path)) {
		r.miss(d.path, v.src)
	}
}

// visitOther stores what has no content: links, devices, pipes, sockets.
func (r *archiving) visitOther(ctx context.Context, v visit, n Node) {
	path := v.path()
	if n.Type == Symlink {
		target, err := v.in.readlink(v.name)
		if err != nil {
			r.lost(&v, path, n.Type, err)
			return
		}
		if isVolume(target) && r.options.OneFileSystem {
			r.notes.others.add(path)
			r.omit(path)
			return
		}
		if isVolume(target) {
			r.skip(path, n.Type, errVolume)
			r.miss(path, v.src)
			return
		}
		n.Target = []byte(target)
	}
	n.Xattrs = r.xattrs(path, func() ([]Xattr, error) { return v.in.xattrs(v.name) })
	s := v.parent.reserve(ctx)
	s.way = v.way
	v.parent.recall(ctx, s, path)
	v.parent.fill(ctx, s, n)
	r.count.Others.Add(1)
	r.report.tell(Event{Path: path, Type: n.Type, Action: Done})
}

// xattrs reads extended attributes; a failure is listed, and what was read kept.
func (r *archiving) xattrs(path string, read func() ([]Xattr, error)) []Xattr {
	if r.sink == nil && r.options.Compare == nil {
		return nil
	}
	x, err := read()
	if err != nil && !isGone(err) { // else it was removed meanwhile
		r.unread.add(path, err, true)
		r.count.Failed.Add(1)
		r.report.tell(Event{Path: path, Action: Failed, Err: err})
	}
	return x
}
