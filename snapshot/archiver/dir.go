package archiver

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"holdfast/internal/system/stall"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

func (r *archiving) visitDir(ctx context.Context, v visit, n snapshot.Node, id filesys.Identity, info fs.FileInfo) {
	path := v.path()
	if v.parent.level >= snapshot.MaxDepth-1 {
		r.skip(path, snapshot.Dir, errDepth)
		return
	}
	foreign := r.foreign(&v, id)
	left := foreign || r.isOfKernel(&v, id)
	var f *filesys.Folder
	err := errNotOpened
	if !foreign || v.src != nil { // a mount that is left out gets no call
		f, err = v.in.Sub(v.name, info)
	}
	if errors.Is(err, filesys.ErrReplaced) && !v.again {
		v.again = true
		r.visit(ctx, v)
		return
	}
	if err != nil && !left {
		r.failDir(ctx, &v, err)
		return
	}
	if err == nil {
		defer f.Release()
		n.Xattrs = r.xattrs(path, func() ([]snapshot.Xattr, error) {
			return filesys.SourceFileOf(f.Self(), f.On().Quick()).Xattrs()
		})
	}
	d := newPendingDir(r, v.parent, n)
	v.parent.recall(ctx, d.slot, path)
	d.dev, d.slot.number = id, loggedNumberOf(id, &n)
	if v.src != nil {
		d.source = v.src
	}
	mount := err == nil && v.beginsMount(id) && !stall.Ask(f.Mount(), func() bool { return filesys.IsLayered(f.Self()) })
	if mount && !v.named() {
		d.mounted = true
		r.mounts.enter(d)
		r.tellMount(path)
	}
	if v.named() && !v.src.inFolder() || mount && !transientMount.MatchString(path) {
		d.origin = &origin{filepath.Join(v.in.Path(), v.name), info}
		if !left {
			r.origins = append(r.origins, d.origin)
		}
	}
	if left {
		r.leaveOutMount(ctx, path, foreign)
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
	r.report.TellOf(isNew, snapshot.Event{Path: path, Type: snapshot.Dir, Action: snapshot.Done})
}

// failDir deals with a folder that cannot be opened.
func (r *archiving) failDir(ctx context.Context, v *visit, err error) {
	if r.keepLost(ctx, v) {
		return
	}
	if !r.leavesOutClosed(ctx, v, err) {
		r.lost(v, v.path(), snapshot.Dir, err)
	}
	r.miss(v.path(), v.src)
	v.parent.obscure = v.parent.obscure || v.name != lostAndFound
}

// leaveOutMount records another file system, or one of the kernel's own, whose mount point stays empty.
func (r *archiving) leaveOutMount(ctx context.Context, path string, foreign bool) {
	r.omit(path)
	reason := reasonSystem
	if foreign {
		reason = reasonForeign
		r.notes.others.add(path)
	} else {
		r.notes.kernel.add(path)
	}
	r.noteDrop(ctx, path, "its content is on "+reason)
	r.report.Tell(snapshot.Event{Path: path, Type: snapshot.Dir, Action: snapshot.Excluded, Reason: "its content is on " + reason})
	r.options.Exclude.LeftOut(path)
}

// reportStandIn lists the empty folder that a btrfs snapshot has in the place of each subvolume inside it.
func (r *archiving) reportStandIn(f *filesys.Folder, path string, id filesys.Identity) {
	if !isStandIn(f.On(), id) {
		return
	}
	if r.options.Exclude.Empties(path) {
		r.options.Exclude.LeftOut(path)
		r.omit(path)
	} else {
		r.skip(path, snapshot.Dir, errStandIn)
	}
}

func isStandIn(on *filesys.FileSystem, id filesys.Identity) bool {
	const standInInode = 2 // files and folders begin at 256
	return on != nil && on.IsBtrfs() && id.Ino() == standInInode
}

// listedFolder is what the walk knows of a folder that it has listed.
type listedFolder struct {
	entries  filesys.EntryList
	opened   snapshot.Time
	stamps   filesys.Stamps // zero if the listing has failed
	changing bool           // entries may have left it since the pass began
}

// observeListing marks a folder that has changed during the pass, up to the end of its listing.
func (r *archiving) observeListing(f *filesys.Folder, d *pendingDir) {
	if r.sink == nil {
		return
	}
	if f.Listed() == (filesys.Stamps{}) {
		d.listed.changing = true
		d.restless.Store(true)
		return
	}
	var earlier *snapshot.Node
	if d.earlier != nil {
		earlier = d.earlier.node
	}
	d.recognise(f, d.listed.entries)
	d.listed.changing = d.observe(f.On(), f.Listed(), earlier) != beforePass
	if d.listed.changing {
		r.missesMoves.Store(true)
	}
	r.noteWitness(f)
	d.observeShare(f, earlier)
}

// listFolder returns the names in a directory, and sets d.listed. If the listing got no answer, the folder is to get
// no further call.
func (r *archiving) listFolder(f *filesys.Folder, d *pendingDir) (names []string, answered bool) {
	entries, err := f.SteadyList()
	if filesys.IsGone(err) && f.Removed() {
		r.vanish(d, d.path, snapshot.Dir)
	} else if err != nil {
		r.skip(d.path, snapshot.Dir, err)
	}
	d.listed = &listedFolder{entries: entries, opened: f.Opened(), stamps: f.Listed()}
	if errors.Is(err, stall.ErrNoAnswer) {
		return nil, false
	}
	return entries.Names(), true
}

// walkFolder visits what is in a directory.
func (r *archiving) walkFolder(ctx context.Context, f *filesys.Folder, v visit, d *pendingDir) {
	names, answered := r.listFolder(f, d)
	d.expect(len(names))
	r.noteJournals(d, names)
	only, tagged := "", false
	if answered {
		only, tagged = r.tagIn(f)
	}
	all := names
	d.isTaken = !tagged
	if tagged {
		r.options.Exclude.LeftOut(d.path)
		r.noteDrop(ctx, d.path, "it has the file "+only)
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
		if err := f.Mount().Err(); err != nil { // one line stands for all its other names
			r.skip(d.path, snapshot.Dir, err)
			break
		}
		under := v.src.under(name)
		if tagged && name != only && under == nil {
			r.report.Tell(snapshot.Event{Path: d.path + "/" + name, Action: snapshot.Excluded, Reason: "its folder has the file " + only})
			continue
		}
		if hasLost && under == nil && !d.listed.entries.Has(name) {
			r.visitLost(ctx, visit{in: f, name: name, parent: d})
			continue
		}
		r.visit(ctx, visit{in: f, name: name, src: under, dev: v.dev, parent: d, marked: tagged && name != only})
	}
	omitted := tagged || len(names) > 0 && !d.wanted && r.options.Exclude.Empties(d.path)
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
	ignored := tagged || omitted && !r.options.Exclude.TakesBackIn(d.path, !explained)
	if !d.filled && (!d.mounted || !ignored && !d.obscure && !isScratch(f, d.path)) {
		r.miss(d.path, v.src)
	}
}
