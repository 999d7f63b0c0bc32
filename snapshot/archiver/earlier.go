package archiver

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"

	"holdfast/snapshot"
	"holdfast/snapshot/fileset"
	"holdfast/snapshot/filesys"
)

// This file holds what a pass takes from the pass before: what has not changed, and what is changing right now.
// An old pointer beside surplus data is usually sound, while a new pointer to missed data is not.
//
// SPEC: A file that changes during the last pass keeps its earlier reading, and a folder keeps the entries that it has lost.

// errChanging ends the reading of a file whose earlier reading is to be kept.
var errChanging = errors.New("it has changed since the pass began")

// takeEarlier reports whether a file keeps the reading of the pass before. If so, it has ended the job.
func (r *archiving) takeEarlier(ctx context.Context, v *visit, j *fileJob) bool {
	old := j.dir.earlier.find(v.nodeName())
	if old == nil || old.Type != snapshot.File || v.needsFreshJournals(old) {
		return false
	}
	j.earlier, j.earlierNumber = old, j.dir.earlier.number()
	switch {
	case j.isAside: // a server's log is not worth a second reading
		j.observe()
	case isStill(&j.node, old):
		mayHideWrite := j.dir.earlier.wasRecent(v.nodeName()) && !old.Database
		if mayHideWrite && r.mayReread(j) {
			return false
		}
		if mayHideWrite && filesys.StampsOfNode(old).AreCoarse() {
			j.slot.recent = true
			j.dir.mark()
		}
	case j.observe() == duringPass:
		j.dir.mark()
	case r.wasMovedHere(&j.node, old) || r.mayReread(j):
		return false
	default:
		if isOther := j.slot.number != j.earlierNumber; isOther && j.dir.set == nil {
			r.dropsNewFile = true
		}
		j.dir.mark()
	}
	j.dir.noteKept(v.nodeName())
	r.keepReading(ctx, *j, snapshot.Unchanged)
	return true
}

// keepReading ends a job with the reading of the pass before.
func (r *archiving) keepReading(ctx context.Context, j fileJob, a snapshot.Action) {
	if !isStill(&j.node, j.earlier) {
		r.noteUnsaved(j.name)
		if j.node.Size > j.earlier.Size {
			r.dropsGrowth.Store(true)
		}
		if j.slot.number != j.earlierNumber {
			r.passedOver.Store(j.slot.number, true)
			j.slot.number = j.earlierNumber
		}
	}
	j.node = *j.earlier
	r.countKept(j.path, j.earlier)
	r.finish(ctx, j, a)
}

// noteBirth notes a file that is older than the backup, although it has been written since.
func (r *archiving) noteBirth(j *fileJob) {
	if r.number == 1 || j.in.Self() == nil || !j.node.MTime.Time().After(r.first.wall) {
		return
	}
	isOld := func(name string) bool {
		born, known := j.in.Birth(name)
		return known && !born.Time().After(r.first.wall)
	}
	if j.in.Ask(j.name, isOld) {
		r.bornBefore[j.slot.number] = true
	}
}

// isStill reports whether a file looks as it did when the pass before read it.
func isStill(n *snapshot.Node, old *snapshot.Node) bool {
	if isCopy := old.Database && !old.Verbatim; isCopy && n.CTime != (snapshot.Time{}) { // it has another size and mtime
		return n.CTime == old.CTime && n.Inode == old.Inode
	}
	return filesys.StampsOfNode(n) == filesys.StampsOfNode(old) && n.Size == old.Size && n.Inode == old.Inode
}

// wasMovedHere reports whether a name now has another file, whose content is older than the backup.
func (r *archiving) wasMovedHere(n, old *snapshot.Node) bool {
	isOther := n.Inode != old.Inode
	if n.Inode == 0 {
		isOther = n.MTime != old.MTime
	}
	return isOther && !n.MTime.Time().After(r.first.wall)
}

// mayReread takes a file's size from the allowance, if it fits. A large file fits only in a fileSet, which would break
// without it, and only if it has rested during its last reading. A server's log of transactions may have come to rest since.
func (r *archiving) mayReread(j *fileJob) bool {
	if j.isServersJournal() {
		return true
	}
	limit := r.allowance
	wasBusy := j.earlier.Changed && j.dir.kind() != fileset.DatabaseServer
	if j.dir.set == nil || wasBusy {
		limit = min(limit, r.limits.fileSize)
	}
	if j.node.Size > limit {
		return false
	}
	r.allowance -= j.node.Size
	return true
}

// countKept repeats what the pass before has reported of a file.
func (r *archiving) countKept(path string, old *snapshot.Node) {
	r.count.Skipped.Add(1)
	if old.Changed {
		r.countChanged(path, r.earlier.notes.whyChanged(path))
	}
	r.repeatUnread(path)
}

// repeatUnread lists again what the pass before could not read of a path.
func (r *archiving) repeatUnread(path string) {
	for _, u := range r.earlier.unreadAt[path] {
		r.unread.add(string(u.Path), errors.New(u.Error), u.Attributes)
		r.count.Failed.Add(1)
	}
}

// hasFallback reports whether a reader may give up on a file, and keep its earlier reading.
func (j *fileJob) hasFallback() bool { return j.earlier != nil && !j.hasJournals }

// fallBack ends such a job.
func (r *archiving) fallBack(ctx context.Context, j fileJob) {
	j.disturb()
	r.keepReading(ctx, j, snapshot.Done)
}

// keepLost stores a name that has gone, or cannot be read, as the pass before has it. It reports false if that has none.
func (r *archiving) keepLost(ctx context.Context, v *visit) bool {
	old := v.parent.earlier.find(v.nodeName())
	if old == nil || v.needsFreshJournals(old) {
		return false
	}
	v.parent.disturb()
	v.parent.noteKept(v.nodeName())
	v.parent.noteLost(v.nodeName())
	r.missesMoves.Store(true)
	r.keep(ctx, v.parent, old, v.src)
	if old.Type == snapshot.Dir {
		r.repeatGapsIn(v.path())
	}
	return true
}

func (d *pendingDir) noteLost(name string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.record.Lost = append(d.record.Lost, name)
}

// keep stores the node that d.earlier has found last, with all that is below it.
func (r *archiving) keep(ctx context.Context, d *pendingDir, old *snapshot.Node, src *sources) {
	path := d.path + "/" + string(old.Name)
	if old.Type == snapshot.Dir {
		r.keepFolder(ctx, newPendingDir(r, d, *old), src)
		return
	}
	s := d.reserve(ctx)
	s.given, s.number = src, d.earlier.number()
	d.recall(ctx, s, path)
	if old.Type == snapshot.File {
		d.filled = d.filled || old.Size > 0
		r.countKept(path, old)
		r.count.Files.Add(1)
	} else {
		r.count.Others.Add(1)
	}
	d.fill(ctx, s, *old)
}

func (r *archiving) keepFolder(ctx context.Context, d *pendingDir, src *sources) {
	d.parent.recall(ctx, d.slot, d.path)
	if src != nil {
		d.source = src
	}
	d.slot.number = d.parent.earlier.number()
	if kind := d.earlier.folder.Kind; kind != fileset.None && d.set == nil {
		d.set = &fileSet{top: d, kind: kind}
		d.set.torn.Store(d.earlier.node.Changed)
	}
	d.mixed.Store(d.earlier.node.Mixed)
	d.restless.Store(!r.earlier.hasRested(d.earlier))
	for n := d.earlier.next(); n != nil && ctx.Err() == nil; n = d.earlier.next() {
		r.keep(ctx, d, n, src.under(string(n.Name)))
	}
	d.parent.filled = d.parent.filled || d.filled
	d.leave(ctx)
	r.count.Dirs.Add(1)
}

// repeatGapsIn records again what a kept folder lacks, so that a restore deletes none of it.
func (r *archiving) repeatGapsIn(folder string) {
	isInside := func(path string) bool { return strings.HasPrefix(path+"/", folder+"/") }
	for _, path := range r.earlier.omitted.Paths {
		isSame := func(other []byte) bool { return bytes.Equal(other, path) }
		if isInside(string(path)) && !slices.ContainsFunc(r.omitted.Paths, isSame) {
			r.omit(string(path))
		}
	}
	for path, all := range r.earlier.unreadAt {
		if isInside(path) && !all[0].Attributes && !r.unread.has(path) {
			r.repeatUnread(path)
		}
	}
}

// withLostNames adds to a listing the names that only the pass before has, if they may be needed.
func (d *pendingDir) withLostNames(names []string) []string {
	if d.earlier == nil {
		return names
	}
	was := d.earlier.node
	if isSame := was != nil && !was.Mixed && filesys.StampsOfNode(was) == d.listed.stamps; isSame && !d.listed.changing {
		return names
	}
	all := slices.Clone(names)
	earlier := d.earlier.fromStart()
	for n := earlier.next(); n != nil; n = earlier.next() {
		name := string(n.Name)
		_, isJournal := snapshot.DatabaseOf(name)
		if isNeeded := d.listed.changing || isJournal; isNeeded && !d.listed.entries.Has(name) {
			all = append(all, name)
		}
	}
	slices.Sort(all)
	return all
}

// visitLost deals with such a name.
func (r *archiving) visitLost(ctx context.Context, v visit) {
	if !r.keepJournal(ctx, &v) && v.parent.listed.changing {
		r.keepLost(ctx, &v)
	}
}
