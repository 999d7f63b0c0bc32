package restorer

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// restoreJob is one thing that is not a directory.
type restoreJob struct {
	dir  *place
	node snapshot.Node
	rel  string        // path in the snapshot below the target's
	spot spot          // its name in the target
	keep bool          // what is there is the same: set metadata only
	link *restoredLink // of a file with several names; nil otherwise

	weight int64        // see weigh
	older  *olderChunks // of the file that it replaces; nil unless that was searched

	found  fs.FileInfo      // what was in its place when it was judged; nil if nothing was
	placed fs.FileInfo      // what another snapshot has put there; nil if none has
	saved  map[string]stamp // by name: what it replaces, as it was when its content was found to be saved

	inTheWay []obstacle // the folder that it replaces, after all that is in it

	unit    *unit   // of a database; nil otherwise
	follows bool    // it is a journal in a unit
	outcome verdict // what became of it; zero if it has failed

	damaged bool // it has gaps, and replaces only another such file
	split   bool // what is there seems the same, and is replaced: see unsafeToKeep

	overNewer bool // what is there is newer, and is not counted yet
}

func (j *restoreJob) path() string { return j.dir.run.base + j.rel }

// at is its path in the target.
func (j *restoreJob) at() string { return j.dir.at + "/" + j.spot.name }

// walk restores what is in a directory. The error is of the root alone: below it
// a directory that cannot be read is listed.
func (r *restoring) walk(ctx context.Context, d *place, tree seal.ChunkID, level int) error {
	reader, err := snapshot.NewDirReader(ctx, r.src, tree, level)
	if err != nil {
		return err
	}
	for {
		n, err := reader.Read(ctx)
		if snapshot.IsEnd(err) {
			r.prune(d)
			return nil
		}
		if err != nil {
			return err
		}
		d.filled = true
		rel := d.rel + "/" + string(n.Name)
		r.see(rel, n.Type)
		if n.Type != snapshot.Dir {
			r.leaf(ctx, d, n, journalsAhead(ctx, reader, n))
			continue
		}
		switch {
		case !r.descends(rel):
			r.options.Exclude.LeftOut(rel)
		case !r.leadsToDue(rel):
			d.passOver(string(n.Name))
		default:
			reader.Rest()
			r.walkChild(ctx, d, n, level)
		}
	}
}

func (r *restoring) walkChild(ctx context.Context, d *place, n *snapshot.Node, level int) {
	c := d.child(n)
	defer c.done()
	if r.selects(c.rel) && r.isDue(c.rel) && !c.make(ctx) {
		return
	}
	if err := r.walk(ctx, c, c.node.Tree, level+1); err != nil && ctx.Err() == nil {
		r.fail(c.path(), snapshot.Dir, err)
	}
	if r.options.First != nil && !c.made && r.selects(c.rel) {
		d.passOver(string(c.node.Name))
	}
}

// selects reports whether a path is to be restored.
func (r *restoring) selects(rel string) bool {
	o := &r.options
	return (o.Include.Empty() || o.Include.Match(rel)) && !o.Exclude.Excludes(rel) && !o.Leave[r.base+rel] && o.Only.Has(r.base+rel) && !r.sparesRuntime(rel)
}

// descends reports whether something in a directory may have to be.
func (r *restoring) descends(rel string) bool {
	o := &r.options
	return (o.Include.Empty() || o.Include.Match(rel) || o.Include.Below(rel)) && !o.Exclude.Excludes(rel) && !o.Leave[r.base+rel] && o.Only.Has(r.base+rel) && !r.sparesRuntime(rel)
}

// leaf decides on something that is not a directory, and on the files that are named as its journals.
func (r *restoring) leaf(ctx context.Context, d *place, n *snapshot.Node, journals []snapshot.Node) {
	j := restoreJob{dir: d, node: *n, rel: d.rel + "/" + string(n.Name)}
	if !r.selects(j.rel) {
		return
	}
	if mayBeDatabase(n) {
		d.decide(journals, true)
	}
	if !r.isDue(j.rel) || d.inUnit[string(n.Name)] {
		d.passOver(string(n.Name))
		return
	}
	if !d.make(ctx) || !d.admits(ctx, n) {
		return
	}
	if r.isStream(j.path(), n) {
		j.node.Mode &^= sharedBits
	}
	verdict, err := r.judge(ctx, &j, journals)
	if verdict == toSpare {
		r.countNewer(&j)
	}
	verdict = j.withinSet(verdict)
	if err == nil && verdict != wasEarly {
		r.limitFile(&j, verdict)
	}
	switch {
	case err != nil && ctx.Err() != nil:
		return
	case err != nil:
		r.fail(j.path(), n.Type, err)
	case verdict == wasEarly:
	case verdict == toLeave || verdict == toSpare || r.options.DryRun && verdict == toKeep:
		if j.unit != nil && j.unit.verified {
			d.guard()
		}
		r.leave(&j, verdict)
	case r.options.DryRun:
		r.pretend(ctx, &j)
	default:
		r.handOut(ctx, &j, verdict)
		return
	}
	if err == nil {
		j.outcome = verdict
	}
	r.follow(ctx, &j, &r.buf)
}

// leave counts something that stays untouched.
func (r *restoring) leave(j *restoreJob, why verdict) {
	if why == toKeep {
		r.lookUpOwner(&j.node)
	}
	r.renamed(j.path(), j.spot)
	r.stays(j, why)
	r.noteEarly(j, earlyItem{left: why})
}

// pretend counts what a dry run would write.
func (r *restoring) pretend(ctx context.Context, j *restoreJob) {
	for _, o := range j.inTheWay {
		r.deleted(r.base+o.rel, o.info)
	}
	r.tellLacking(ctx, j)
	r.countNewer(j)
	r.renamed(j.path(), j.spot)
	r.countRoom(j)
	r.count.Bytes.Add(j.node.Size)
	r.done(j.path(), &j.node)
}

// handOut gives a job to the workers.
func (r *restoring) handOut(ctx context.Context, j *restoreJob, verdict verdict) {
	d, n := j.dir, &j.node
	d.guard()
	j.keep = verdict == toKeep
	j.record()
	d.pending.Add(1)
	if !r.links.claim(j) {
		return // its first name is being restored
	}
	if !j.keep && !r.planCopy(n) {
		r.expectLacking(ctx, j)
	}
	if j.weight = r.weigh(j); r.ahead.Acquire(ctx, j.weight) != nil {
		d.done()
		return
	}
	r.jobs <- j
}

// verdict says what to do about one path.
type verdict int

const (
	toWrite  verdict = iota + 1 // nothing is there, or it is to be replaced
	toKeep                      // it is there, and is the same
	toLeave                     // something is there and must stay
	toSpare                     // as toLeave, and it differs from the snapshot's
	wasEarly                    // an early pass has restored it
)

// judge finds the place of a thing, and decides about what is there.
func (r *restoring) judge(ctx context.Context, j *restoreJob, journals []snapshot.Node) (verdict, error) {
	d, n := j.dir, &j.node
	if d.folder == nil {
		j.spot = spot{name: r.nameOf(n)}
		return toWrite, j.gather(journals)
	}
	s, info, err := d.locate(r.nameOf(n))
	if err != nil {
		return 0, err
	}
	j.spot, j.found = s, info
	if info != nil {
		r.seen.find(info) // while it has all its names
	}
	if d.placed(s.name, info) {
		j.placed = info
	}
	if err := j.gather(journals); err != nil {
		return 0, err
	}
	switch {
	case r.takenEarly(j):
		return 0, snapshot.ErrClash
	case r.cameEarly(j):
		return wasEarly, nil
	case info != nil && d.owns(s.name) && !isIncomplete(info):
		return r.judgeHeld(ctx, j, info)
	case j.isStray():
		if info == nil {
			return toSpare, nil
		}
		return r.compare(ctx, j, info)
	}
	if info, err = r.asUnit(ctx, j, info); err != nil {
		return 0, err
	}
	return r.judgeFound(ctx, j, info)
}

// judgeFound decides about what is in a job's place; info is nil if nothing is.
func (r *restoring) judgeFound(ctx context.Context, j *restoreJob, info fs.FileInfo) (verdict, error) {
	n := &j.node
	switch {
	case info == nil || n.Type == snapshot.File && isIncomplete(info):
		return toWrite, nil
	case n.Type == snapshot.File && j.placed != nil && r.yields(j.path(), info):
		return toWrite, nil
	case r.namedBeside(j, info) || r.linksToSame(ctx, j, info):
		return toLeave, nil
	case r.options.Overwrite == Never:
		return r.compare(ctx, j, info)
	case info.IsDir():
		return r.judgeFolderInTheWay(ctx, j)
	}
	return r.judgeOther(ctx, j, info)
}

// compare tells whether something that stays in any case is the snapshot's.
func (r *restoring) compare(ctx context.Context, j *restoreJob, info fs.FileInfo) (verdict, error) {
	if !j.dir.looksSame(j.spot.name, &j.node, info) {
		return toSpare, nil
	}
	same, err := r.isUnchanged(ctx, j, info)
	if !same && err == nil {
		return toSpare, nil
	}
	return toLeave, err
}

// yields reports whether what another snapshot has placed is a link, at a path where this one has
// followed the link and holds the data.
func (r *restoring) yields(path string, info fs.FileInfo) bool {
	return info.Mode()&fs.ModeSymlink != 0 && r.scope.Names(path)
}

// namedBeside reports the reverse: a link would replace data that another snapshot stored by name.
func (r *restoring) namedBeside(j *restoreJob, info fs.FileInfo) bool {
	return j.node.Type == snapshot.Symlink && (info.IsDir() || info.Mode().IsRegular()) &&
		slices.ContainsFunc(r.options.Beside, func(s snapshot.Scope) bool { return s.Names(j.path()) })
}

// changedAt is the time of what is there. Where a file is wanted, a link to one is as new as that: a
// backup that was given the link has stored the file.
func (d *place) changedAt(name string, n *snapshot.Node, info fs.FileInfo) time.Time {
	at := info.ModTime()
	if n.Type != snapshot.File || info.Mode()&fs.ModeSymlink == 0 {
		return at
	}
	if file, err := os.Stat(filepath.Join(d.folder.Path(), name)); err == nil && file.ModTime().After(at) {
		return file.ModTime()
	}
	return at
}

// looksSame compares without reading content.
func (d *place) looksSame(name string, n *snapshot.Node, info fs.FileInfo) bool {
	if n.Type != snapshot.File {
		return isSameNonFile(d.folder, name, n, info)
	}
	return info.Mode().IsRegular() && info.Size() == n.Size && d.disk.sameTime(info.ModTime(), n.MTime)
}

// isSameNonFile compares with a node that is no regular file.
func isSameNonFile(in *filesys.Folder, name string, n *snapshot.Node, info fs.FileInfo) bool {
	t, ok := snapshot.TypeOf(info.Mode())
	if !ok || t != n.Type {
		return false
	}
	switch t {
	case snapshot.Symlink:
		target, err := in.Readlink(name)
		return err == nil && target == string(n.Target)
	case snapshot.Char, snapshot.Block:
		now := snapshot.Node{Type: t}
		filesys.FillSystem(&now, info)
		return now.Dev == n.Dev
	}
	return true
}
