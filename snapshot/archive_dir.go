package snapshot

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"holdfast/internal/system/stall"
)

func (r *archiving) visitDir(ctx context.Context, v visit, n Node, id identity, info fs.FileInfo) {
	path := v.path()
	if v.parent.level >= maxDepth-1 {
		r.skip(path, Dir, errDepth)
		return
	}
	foreign := r.foreign(&v, id)
	left := foreign || r.isOfKernel(&v, id)
	var f *folder
	err := errNotOpened
	if !foreign || v.src != nil { // a mount that is left out gets no call
		f, err = v.in.sub(v.name, info)
	}
	if errors.Is(err, errReplaced) && !v.again {
		v.again = true
		r.visit(ctx, v)
		return
	}
	if err != nil && !left {
		r.failDir(ctx, &v, err)
		return
	}
	if err == nil {
		defer f.release()
		n.Xattrs = r.xattrs(path, func() ([]Xattr, error) { return sourceFile{file: f.self, mount: f.on.quick()}.xattrs() })
	}
	d := newPendingDir(r, v.parent, n)
	v.parent.recall(ctx, d.slot, path)
	d.dev, d.slot.number = id, loggedNumberOf(id, &n)
	if v.src != nil {
		d.source = v.src
	}
	mount := err == nil && v.beginsMount(id) && !stall.Ask(f.mount(), func() bool { return isLayered(f.self) })
	if mount && !v.named() {
		d.mounted = true
		r.mounts.enter(d)
	}
	if v.named() && !v.src.inFolder() || mount && !transientMount.MatchString(path) {
		d.origin = &origin{filepath.Join(v.in.path, v.name), info}
		if !left {
			r.origins = append(r.origins, d.origin)
		}
	}
	if left {
		r.leaveOutMount(path, foreign)
		r.walkChildren(ctx, v.src, d)
	} else {
		v.dev = id
		r.noteLive(&v)
		r.reportStandIn(f, path, id)
		r.walkFolder(ctx, f, v, d)
	}
	v.parent.filled = v.parent.filled || d.filled
	v.parent.obscure = v.parent.obscure || d.obscure
	isNew := d.earlier == nil
	d.leave(ctx)
	r.count.Dirs.Add(1)
	r.report.tellOf(isNew, Event{Path: path, Type: Dir, Action: Done})
}

// failDir deals with a folder that cannot be opened.
func (r *archiving) failDir(ctx context.Context, v *visit, err error) {
	if r.keepLost(ctx, v) {
		return
	}
	if !r.leavesOutClosed(v, err) {
		r.lost(v, v.path(), Dir, err)
	}
	r.miss(v.path(), v.src)
	v.parent.obscure = v.parent.obscure || v.name != lostAndFound
}

// leaveOutMount records another file system, or one of the kernel's own, whose mount point stays empty.
func (r *archiving) leaveOutMount(path string, foreign bool) {
	r.omit(path)
	reason := reasonSystem
	if foreign {
		reason = reasonForeign
		r.notes.others.add(path)
	} else {
		r.notes.kernel.add(path)
	}
	r.report.tell(Event{Path: path, Type: Dir, Action: Excluded, Reason: "its content is on " + reason})
	r.options.Exclude.leftOut(path)
}

// reportStandIn lists the empty folder that a btrfs snapshot has in the place of each subvolume inside it.
func (r *archiving) reportStandIn(f *folder, path string, id identity) {
	if !f.on.isStandIn(id) {
		return
	}
	if r.options.Exclude.empties(path) {
		r.options.Exclude.leftOut(path)
		r.omit(path)
	} else {
		r.skip(path, Dir, errStandIn)
	}
}

func (on *fileSystem) isStandIn(id identity) bool {
	const standInInode = 2 // files and folders begin at 256
	return on != nil && on.btrfs && id.ino == standInInode
}

// listedFolder is what the walk knows of a folder that it has listed.
type listedFolder struct {
	entries  entryList
	opened   Time
	stamps   stamps // zero if the listing has failed
	changing bool   // entries may have left it since the pass began
}

// observeListing marks a folder that has changed during the pass, up to the end of its listing.
func (r *archiving) observeListing(f *folder, d *pendingDir) {
	if r.sink == nil {
		return
	}
	if f.listed == (stamps{}) {
		d.listed.changing = true
		d.restless.Store(true)
		return
	}
	var earlier *Node
	if d.earlier != nil {
		earlier = d.earlier.node
	}
	d.recognise(f, d.listed.entries)
	d.listed.changing = d.observe(f.on, f.listed, earlier) != beforePass
	if d.listed.changing {
		r.missesMoves.Store(true)
	}
	r.noteWitness(f)
	d.observeShare(f, earlier)
}

// listFolder returns the names in a directory, and sets d.listed. If the listing got no answer, the folder is to get
// no further call.
func (r *archiving) listFolder(f *folder, d *pendingDir) (names []string, answered bool) {
	entries, err := f.steadyList()
	if isGone(err) && f.removed() {
		r.vanish(d, d.path, Dir)
	} else if err != nil {
		r.skip(d.path, Dir, err)
	}
	d.listed = &listedFolder{entries: entries, opened: f.opened, stamps: f.listed}
	if errors.Is(err, stall.ErrNoAnswer) {
		return nil, false
	}
	return entries.names(), true
}

// walkFolder visits what is in a directory.
func (r *archiving) walkFolder(ctx context.Context, f *folder, v visit, d *pendingDir) {
	names, answered := r.listFolder(f, d)
	d.expect(len(names))
	r.noteJournals(d, names)
	only, tagged := "", false
	if answered {
		only, tagged = r.tagIn(f)
	}
	all := names
	if tagged {
		r.options.Exclude.leftOut(d.path)
	} else {
		r.observeListing(f, d)
		all = d.withLostNames(names)
	}
	if isOpen := answered && !tagged; isOpen && r.ignores != nil {
		r.enterIgnoring(f, &v, d)
	}
	hasLost := len(all) > len(names)
	d.noteDatabases(all)
	for _, name := range v.src.merge(all) {
		if ctx.Err() != nil {
			return
		}
		if err := f.mount().Err(); err != nil { // one line stands for all its other names
			r.skip(d.path, Dir, err)
			break
		}
		under := v.src.under(name)
		if tagged && name != only && under == nil {
			r.report.tell(Event{Path: d.path + "/" + name, Action: Excluded, Reason: "its folder has the file " + only})
			continue
		}
		if hasLost && under == nil && !d.listed.entries.has(name) {
			r.visitLost(ctx, visit{in: f, name: name, parent: d})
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
