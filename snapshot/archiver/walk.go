package archiver

import (
	"context"
	"io/fs"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/ignorefile"
)

// visit is one name that the walk has come to.
type visit struct {
	in     *filesys.Folder
	name   string
	src    *sources         // what was given there or below; nil for nothing
	dev    filesys.Identity // of the given path that the walk began at
	parent *pendingDir
	again  bool // another directory had taken its place
	way    bool // it is stored and does not count as found
	live   bool // it is a mount that is read live, in a folder of a snapshot

	marked   bool // its folder has a marker file
	excluded bool // a marker or a pattern leaves it out; never true of what was given

	ignored ignorefile.Verdict
	reason  string // why another rule than a pattern leaves it out; see Event.Reason

	plainPath string // its path if src is nil, which spares making that for each rule
}

// path is the path in the snapshot.
func (v *visit) path() string {
	if v.plainPath != "" {
		return v.plainPath
	}
	return v.parent.path + "/" + v.nodeName()
}

// named reports whether the path itself was given: no rule leaves it out.
func (v *visit) named() bool { return v.src != nil && v.src.given }

// isIgnoreFile reports whether it is an ignore file that applies. No rule leaves that out.
func (v *visit) isIgnoreFile() bool { return v.name == v.parent.ignoreFile }

// nodeName is the name in the snapshot, which differs from the one in the file
// system for a volume, and for a link that was given.
func (v *visit) nodeName() string {
	if v.named() || v.src != nil && v.src.redirected {
		return v.src.name
	}
	return v.name
}

// visit stores one name, or lists it.
func (r *archiving) visit(ctx context.Context, v visit) {
	if ctx.Err() != nil || v.isJournalOf(ctx, storedCopy) || r.keepJournal(ctx, &v) {
		return
	}
	if live := r.openLive(&v); live != nil {
		defer live.Release()
	} else {
		v.followRedirect()
	}
	if v.src == nil {
		v.plainPath = v.path()
	}
	v.excluded = !v.named() && (v.marked || r.options.Exclude.MatchItself(v.path()))
	v.parent.wanted = v.parent.wanted || !v.excluded
	v.excluded = v.excluded && !v.isIgnoreFile()
	if v.parent.ignoring != nil && r.ignoresUnseen(ctx, &v) {
		return
	}
	if v.excluded && !v.marked {
		r.noteShown(v.path())
	}
	if typed := r.options.AsTyped; v.excluded && !v.marked && typed != nil && !typed.MatchItself(v.path()) {
		r.skip(v.path(), "", errOrder)
	}
	if v.excluded && v.src == nil && !r.options.Exclude.AsksAbout(v.path()) { // a share whose server is away would hold us up
		r.leaveOut(ctx, &v, "")
		return
	}
	info, err := r.examine(&v)
	if err != nil {
		switch {
		case v.src == nil && r.leavesOutUnseen(&v, err):
			r.options.Exclude.LeftOut(v.path())
			r.leaveOut(ctx, &v, "")
		case r.keepLost(ctx, &v):
		case !filesys.IsGone(err) && r.ignoresAs(ctx, &v, snapshot.Dir): // a mount that refuses this user
		case filesys.IsGone(err) && (v.src == nil || v.src.inFolder() && v.in.Self() != nil):
			v.parent.disturb()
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

// examine describes a name. With OneFileSystem it does not wait for the server of a mount that is left out.
func (r *archiving) examine(v *visit) (fs.FileInfo, error) {
	if r.options.OneFileSystem && v.src == nil {
		if info := v.in.CachedMount(v.name); info != nil && r.foreign(v, filesys.FillSystem(new(snapshot.Node), info)) {
			return info, nil
		}
	}
	if r.number > 1 {
		v.in.Refresh(v.name)
	}
	return v.in.Lstat(v.name)
}

// visitAs stores what info describes, unless a rule leaves it out.
func (r *archiving) visitAs(ctx context.Context, v visit, info fs.FileInfo) {
	n, id, ok := r.owners.Meta(v.nodeName(), info)
	if !ok {
		r.skip(v.path(), "", fs.ErrInvalid)
		return
	}
	if r.ignoresAs(ctx, &v, n.Type) {
		return
	}
	if r.leavesOutKeys(ctx, &v, &n, info) {
		if v.src != nil && !v.src.given { // something in it was named
			r.walkAncestor(ctx, v.src, v.parent)
		}
		return
	}
	if v.named() {
		v.dev, n.Mode = id, v.src.storedMode(n.Mode)
	} else if r.leavesOut(&v, &n, id) {
		r.leaveOut(ctx, &v, n.Type)
		if n.Type == snapshot.Dir {
			r.options.Exclude.LeftOut(v.path())
		}
		if v.src != nil {
			r.walkAncestor(ctx, v.src, v.parent)
		}
		return
	}
	if n.Type == snapshot.Symlink && v.src != nil && !v.src.given { // paths through it were given
		if !r.coversAll(v.src) {
			r.walkAncestor(ctx, v.src, v.parent)
			return
		}
	}
	if r.earlier != nil {
		r.vanished.Add(-r.gone.forgetMoved(numberOf(id), n.MTime))
	}
	switch n.Type {
	case snapshot.Dir:
		r.visitDir(ctx, v, n, id, info)
	case snapshot.File:
		v.parent.filled = v.parent.filled || n.Size > 0
		r.visitFile(ctx, v, n, id, info)
	default:
		r.visitOther(ctx, v, n, id)
	}
}

// lost counts something as vanished if an error says so and it is really gone. Anything
// else is listed, and so is a path that was given by itself.
func (r *archiving) lost(v *visit, path string, t snapshot.Type, err error) {
	if (!v.named() || v.src.inFolder()) && filesys.IsGone(err) && v.in.Lacks(v.name) {
		r.vanish(v.parent, path, t)
		return
	}
	r.skip(path, t, err)
}

// visitOther stores what has no content: links, devices, pipes, sockets.
func (r *archiving) visitOther(ctx context.Context, v visit, n snapshot.Node, id filesys.Identity) {
	path := v.path()
	if n.Type == snapshot.Symlink {
		target, err := v.in.Readlink(v.name)
		if err != nil {
			if !r.keepLost(ctx, &v) {
				r.lost(&v, path, n.Type, err)
			}
			return
		}
		if filesys.IsVolume(target) && r.options.OneFileSystem {
			r.notes.others.add(path)
			v.reason = reasonForeign
			r.leaveOut(ctx, &v, n.Type)
			return
		}
		if filesys.IsVolume(target) {
			r.skip(path, n.Type, filesys.ErrVolume)
			r.miss(path, v.src)
			return
		}
		n.Target = []byte(target)
		r.observeLink(&v, &n)
		r.noteNewLink(ctx, &v, target)
		r.tellOutsideLink(&v)
	}
	n.Xattrs = r.xattrs(path, func() ([]snapshot.Xattr, error) { return v.in.XattrsOf(v.name) })
	s := v.parent.reserve(ctx)
	s.way, s.number = v.way, loggedNumberOf(id, &n)
	v.parent.recall(ctx, s, path)
	v.parent.fill(ctx, s, n)
	r.count.Others.Add(1)
	isNew := v.parent.earlier.find(v.nodeName()) == nil
	r.report.TellOf(isNew, snapshot.Event{Path: path, Type: n.Type, Action: snapshot.Done})
}

// observeLink marks the folder of a symbolic link that has changed during the pass, up to the reading of its target.
func (r *archiving) observeLink(v *visit, n *snapshot.Node) {
	if r.sink == nil {
		return
	}
	v.parent.observe(v.in.On(), filesys.StampsOfNode(n), v.parent.earlier.find(v.nodeName()))
	if info, err := v.in.Lstat(v.name); err != nil || filesys.StampsOf(info) != filesys.StampsOfNode(n) {
		v.parent.disturb()
	}
}

// xattrs reads extended attributes; a failure is listed, and what was read kept.
func (r *archiving) xattrs(path string, read func() ([]snapshot.Xattr, error)) []snapshot.Xattr {
	if r.sink == nil && r.options.Compare == nil {
		return nil
	}
	x, err := read()
	if err != nil && !filesys.IsGone(err) { // else it was removed meanwhile
		r.unread.add(path, err, true)
		r.count.Failed.Add(1)
		r.report.Tell(snapshot.Event{Path: path, Action: snapshot.Failed, Err: err})
	}
	return x
}
