package restorer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"holdfast/internal/syncmap"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/store/backupdir"
)

// place is a directory of the target while something in it is being restored. It
// is made when the first thing in it is wanted. Its own metadata comes last, when
// the walk and all workers are through with it: only then may it become read-only,
// and only then does its time stay.
type place struct {
	run    *restoring
	parent *place        // nil for the target itself
	rel    string        // path in the snapshot below the target's, a slash before each element
	at     string        // the same in the target: another one where names could not stay
	node   snapshot.Node // of the target itself, empty if that is to stay as it is
	way    bool          // it is only on the way to what is restored
	filled bool          // the snapshot has something in it

	mounted bool // something is mounted there or above, below the target, and was not backed up by name; for Delete

	folder *filesys.Folder // nil where there is none, in a dry run or in a set that is kept
	disk   *disk
	before *listing
	given  map[string]bool // folded names that have their places, on a disk that folds them
	inUnit map[string]bool // see decide
	shared *Shared         // nil if no other snapshot writes here
	spot   spot
	made   bool
	bad    bool // it could not be made, or must stay as it is; that is listed
	found  bool // it was there before
	opened bool // its mode was widened, to be able to write
	was    fs.FileInfo

	unfinished bool // a killed restore has made it, and it is still private
	handedOver bool // it was empty, and gets its owner before it is filled

	backups heldBackups
	set     *restoredSet // in which it lies; nil outside of one

	guarded bool        // guard has looked at it
	closed  fs.FileMode // the permissions that guard has taken

	reserved syncmap.Map  // see reserve
	placing  sync.Mutex   // held while a thing gets its name here
	pending  atomic.Int32 // the walk, workers and directories inside
}

func (d *place) child(n *snapshot.Node) *place {
	c := &place{run: d.run, parent: d, rel: d.rel + "/" + string(n.Name), node: *n}
	c.way = !d.run.selects(c.rel) || d.run.way.OnTheWay(c.path())
	c.shared = d.run.sharedIn(c.path())
	c.pending.Store(1)
	d.pending.Add(1)
	return c
}

// path is the path in the snapshot.
func (d *place) path() string { return d.run.base + d.rel }

// make makes the directory, and its parents, if that was not done. Only the walk
// calls it.
func (d *place) make(ctx context.Context) bool {
	if d.made || d.bad {
		return d.made
	}
	var err error
	switch {
	case !d.parent.make(ctx) || !d.parent.admits(ctx, &d.node):
		d.bad = true
		return false
	case d.parent.folder == nil:
		d.set = d.parent.set
	default:
		d.set = d.parent.set
		if d.parent.owns(string(d.node.Name)) { // the parent's comparison has covered it
			d.backups = heldBackups{kind: backupdir.Inside, compared: true}
		}
		err = d.enter(ctx)
	}
	if errors.Is(err, errOwn) {
		d.run.keepOwn(d.path())
	} else if err != nil {
		d.run.fail(d.path(), snapshot.Dir, fmt.Errorf("make directory: %w", err))
	}
	d.made, d.bad = err == nil, err != nil
	if d.made {
		d.judgeSet(ctx)
	}
	return d.made
}

// enter opens the directory in its parent, and makes it unless it is there.
func (d *place) enter(ctx context.Context) error {
	p, dry := d.parent, d.run.options.DryRun || d.inKeptSet()
	p.placing.Lock()
	defer p.placing.Unlock()
	s, info, err := p.locate(string(d.node.Name))
	if err != nil {
		return err
	}
	d.spot = s
	switch {
	case info == nil:
	case info.IsDir() && d.run.isOwn(info):
		return errOwn
	case info.IsDir():
		return d.merge(info)
	case p.placed(s.name, info) && (d.run.options.Overwrite != Never || d.run.yields(d.path(), info)):
		if !dry {
			err = p.folder.Root().Remove(s.name)
		}
	case (d.way || d.run.scope.Names(d.path()) || !d.run.scope.Covers(d.path())) && mayLeadToFolder(p.folder, s.name):
		return fmt.Errorf("%w: a link to a folder, which may hold more; restore SNAP:PATH into its place there, or remove the link", snapshot.ErrInTheWay)
	case p.givesWayToFolder(ctx, s.name, d.path(), info):
		if !dry {
			err = p.folder.Root().Remove(s.name)
		}
	case d.run.options.Overwrite != Always:
		return inTheWayOfFolder(p.folder, s.name, info)
	default:
		if !dry {
			err = p.folder.Root().Remove(s.name)
		}
		if err == nil && info.ModTime().After(d.node.MTime.Time()) {
			d.run.newer(d.path())
		}
	}
	if dry || err != nil {
		return onTarget(err)
	}
	p.guard()
	return d.mkdir()
}

// inTheWayOfFolder says what has the name of a folder that is to be restored.
func inTheWayOfFolder(in *filesys.Folder, name string, info fs.FileInfo) error {
	if info.Mode()&fs.ModeSymlink == 0 {
		return fmt.Errorf("%w: a file, where the snapshot has a folder; --overwrite always replaces it", snapshot.ErrInTheWay)
	}
	to, _ := in.Readlink(name) // without it, the message still says that it is a link
	return fmt.Errorf("%w: a link to %q, which a restore does not follow; restore SNAP:PATH into its place there, or remove the link", snapshot.ErrInTheWay, to)
}

// mayLeadToFolder reports whether a name that is no directory is a link to one, or to something
// that cannot be seen now, as on a disk that is not mounted.
func mayLeadToFolder(in *filesys.Folder, name string) bool {
	info, err := os.Stat(filepath.Join(in.Path(), name))
	return err != nil || info.IsDir()
}

// mkdir makes the directory, under another name if the disk refuses only its own.
func (d *place) mkdir() error {
	in := d.parent.folder
	err := mkdirUnfinished(in, d.spot.name)
	if err != nil && d.spot.why == nil {
		other := spot{name: otherName(string(d.node.Name)), why: snapshot.ErrName}
		if d.parent.reserve(other.name, string(d.node.Name)) && mkdirUnfinished(in, other.name) == nil {
			d.spot, err = other, nil
		}
	}
	if err != nil {
		return onTarget(err)
	}
	info, err := in.Lstat(d.spot.name)
	if err != nil {
		return onTarget(err)
	}
	d.before = &listing{}
	if err := d.open(info); err != nil {
		return err
	}
	d.shared.accessBefore(d.at, nil)
	if d.keepsMeta() || d.node.Mode&stickyBit != 0 { // see isUnfinishedFolder
		d.early(in, d.spot.name)
	}
	return nil
}

// early gives a directory that was just made its own metadata, and has it count as found, which it
// is for the next run if this one is killed. It reports false if nothing could be restored in it then.
func (d *place) early(in *filesys.Folder, name string) bool {
	if !d.run.asRoot && d.node.Mode&0o700 != 0o700 {
		return false
	}
	d.run.setMeta(handle{in: in, name: name, file: d.folder.Self()}, &d.node, d.path())
	info, err := in.Lstat(name)
	if err == nil {
		d.was, d.found = info, true
	}
	return err == nil
}

func (d *place) open(info fs.FileInfo) error {
	f, err := d.parent.folder.Sub(d.spot.name, info)
	if err != nil {
		return onTarget(err)
	}
	d.folder, d.at = f, d.parent.at+"/"+d.spot.name
	d.disk = d.run.diskOf(d.parent.disk, f, info)
	mount := d.run.options.Delete && d.parent.folder.MountedAt(d.spot.name, d.disk != d.parent.disk)
	d.mounted = (mount || d.parent.mounted) && !d.run.scope.Given()[d.path()]
	return nil
}

// merge opens a directory that was there, and makes it writable for its owner.
func (d *place) merge(info fs.FileInfo) error {
	const need = 0o700
	d.was, d.found, d.unfinished = info, true, isUnfinishedFolder(info, &d.node)
	if !d.run.asRoot && !d.run.options.DryRun && info.Mode().Perm()&need != need {
		d.opened = true
		if err := d.parent.folder.Root().Chmod(d.spot.name, info.Mode()|need); err != nil {
			return onTarget(err)
		}
	}
	err := d.open(info)
	if err == nil {
		err = d.list()
	}
	if err == nil {
		d.prepare()
	}
	return err
}

// prepare settles the metadata of a directory that was there, before anything is restored in it.
func (d *place) prepare() {
	if d.unfinished {
		d.shared.accessBefore(d.at, nil)
		return
	}
	d.limitFolder()
	if !d.keepsMeta() {
		d.restrict()
	}
}

// keepsMeta reports whether the directory ends with the metadata that it has when it is entered.
func (d *place) keepsMeta() bool {
	if d.unfinished {
		return false
	}
	return d.way || d.run.options.Overwrite == Never || d.inKeptSet()
}

// restrict takes from a directory that was there what its node does not grant, before anything is
// restored in it: a file of mode 0644 may be private by its folder alone. Failures are listed when
// the directory gets its final metadata.
func (d *place) restrict() {
	info, err := d.folder.Self().Stat()
	if err != nil || d.run.options.DryRun {
		return
	}
	var now snapshot.Node
	filesys.FillSystem(&now, info)
	n := d.node
	n.Mode, n.MTime = snapshot.ModeBits(info.Mode())&^(0o077&^n.Mode), snapshot.TimeOf(info.ModTime())
	if now.UID == 0 && !d.handedOver { // like a new directory, it stays root's while root writes there
		n.UID, n.User = 0, ""
	}
	d.run.applyMeta(handle{in: d.folder, name: ".", file: d.folder.Self()}, &n, func(string, error) {})
}

// guard is restrict for Never, which changes as little as it can: only the modes of the directories
// below which something is about to be written. Only the walk calls it.
func (d *place) guard() {
	r := d.run
	if r.options.Overwrite != Never || r.options.DryRun {
		return
	}
	for ; d != nil && !d.guarded; d = d.parent {
		d.guarded = true
		if d.found && !d.way && d.node.Type == snapshot.Dir {
			r.miss(d.path(), "mode", d.narrow(&d.node))
		}
	}
}

// narrow takes from the directory's mode what a node does not grant to group and others.
func (d *place) narrow(n *snapshot.Node) error {
	info, err := d.folder.Self().Stat()
	if err != nil {
		return err
	}
	var now snapshot.Node
	filesys.FillSystem(&now, info)
	granted := fs.FileMode(n.Mode & 0o077)
	now.Xattrs, _ = filesys.FileXattrs(d.folder.Self()) // it returns all that can be read
	class := groupClassOf(n)
	_, gid := d.run.owners.of(n)
	getsOtherGroup := gid != now.GID && d.run.setsGroup(gid)
	if getsOtherGroup || !bytes.Equal(groupClassOf(&now), class) {
		all := granted & (granted >> 3) // anybody may have changed class: only what everybody had is safe
		for e := range slices.Chunk(class, snapshot.ACLEntry) {
			all &= fs.FileMode(e[2])
		}
		granted = all<<3 | all
	}
	if d.closed = info.Mode() & 0o077 &^ granted; d.closed == 0 {
		return nil
	}
	return d.folder.Root().Chmod(".", info.Mode()&^d.closed)
}

// groupClassOf returns the entries of a node's ACL for which the group's bits of its mode are the mask:
// those of named users and of groups. It is empty without an ACL.
func groupClassOf(n *snapshot.Node) []byte {
	const header, tags = 4, 0x02 | 0x04 | 0x08
	var out []byte
	for _, x := range n.Xattrs {
		if string(x.Name) != "system.posix_acl_access" || len(x.Value) < header {
			continue
		}
		for e := range slices.Chunk(x.Value[header:], snapshot.ACLEntry) {
			if len(e) == snapshot.ACLEntry && e[0]&tags != 0 {
				out = append(out, e...)
			}
		}
	}
	return out
}

// done lets go of the directory. The last one to do so finishes it.
func (d *place) done() {
	for d != nil && d.pending.Add(-1) == 0 {
		d.finish()
		d = d.parent
	}
}

func (d *place) finish() {
	r := d.run
	switch {
	case !d.made || d.parent == nil:
	case d.folder == nil && d.inKeptSet():
	case r.options.DryRun:
		r.done(d.path(), &d.node)
	default:
		r.renamed(d.path(), d.spot)
		if err := d.finishMeta(); err != nil {
			r.fail(d.path(), snapshot.Dir, err)
		}
		r.done(d.path(), &d.node)
	}
	if d.folder != nil {
		d.folder.Release()
	}
}

// finishMeta gives the directory its own metadata, or back what it had.
func (d *place) finishMeta() error {
	if closes := d.opened || d.node.Mode&0o500 != 0o500; closes && d.run.back != nil && !d.run.asRoot {
		if err := d.run.settleTimes(); err != nil { // nobody gets at the files afterwards
			return err
		}
	}
	in, name := d.parent.folder, d.spot.name
	if d.found && d.keepsMeta() {
		return d.giveBack(in, name)
	}
	d.run.setMeta(handle{in: in, name: name, file: d.folder.Self()}, &d.node, d.path())
	return nil
}

// giveBack leaves a directory as it was before things were restored in it.
func (d *place) giveBack(in *filesys.Folder, name string) error {
	if info, err := in.Lstat(name); err == nil && !info.ModTime().Equal(d.was.ModTime()) {
		_ = (handle{in: in, name: name}).setTime(snapshot.TimeOf(d.was.ModTime())) // another's folder may refuse it
	}
	if !d.opened {
		return nil
	}
	return onTarget(in.Root().Chmod(name, d.was.Mode()&^d.closed))
}

// finishTop does the same for the target itself.
func (d *place) finishTop() {
	switch r := d.run; {
	case r.options.DryRun || d.folder == nil:
	case d.node.Type == snapshot.Dir && !(d.found && d.keepsMeta()):
		r.setMeta(handle{in: d.folder, name: ".", file: d.folder.Self()}, &d.node, r.base)
	case d.found:
		d.giveBack(d.folder, ".")
	}
}
