package restorer

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// This file holds the rule of which existing files a restore replaces.
//
// SPEC: Without `--overwrite` or `--delete`, a restore replaces no file that may have changed since the snapshot.

// judgeOther decides about something in a job's place that is no folder, and that Overwrite may replace.
func (r *restoring) judgeOther(ctx context.Context, j *restoreJob, info fs.FileInfo) (verdict, error) {
	d, n, o := j.dir, &j.node, &r.options
	looksSame := o.Overwrite != Always && d.looksSame(j.spot.name, n, info)
	if looksSame {
		same, err := r.isUnchanged(ctx, j, info)
		if same || err != nil {
			return toKeep, err
		}
	}
	if j.placed != nil {
		return toWrite, nil
	}
	at, own := d.changedAt(j.spot.name, n, info), j.changed()
	again := o.First != nil && o.Overwrite == IfNewer // the full restore counts what stays
	j.overNewer = at.After(own.Time()) && !d.disk.sameTime(at, own) && !again

	switch {
	case o.Overwrite == Always, o.Overwrite == IfChanged:
		return toWrite, nil
	case o.Overwrite == IfNewer && looksSame && o.Verify: // it was asked to repair such files
		return toWrite, nil
	case o.Overwrite == IfNewer && !looksSame && at.Before(own.Time()):
		return toWrite, nil
	case o.Overwrite == IfOutdated && r.isOutdated(j, info):
		return toWrite, nil
	case o.Overwrite == IfOutdated && !looksSame && r.mayDifferOnlyByDate(j, info):
		same, err := r.hasContent(ctx, j, info)
		if same || err != nil {
			return toLeave, err
		}
	}
	return toSpare, nil
}

// mayDifferOnlyByDate reports whether it is worth reading a file that has another date.
func (r *restoring) mayDifferOnlyByDate(j *restoreJob, info fs.FileInfo) bool {
	areFiles := j.node.Type == snapshot.File && info.Mode().IsRegular()
	return areFiles && info.Size() == j.node.Size && r.verifies()
}

// verifies reports whether files that look the same are compared by content.
func (r *restoring) verifies() bool { return r.options.Check != nil && !r.options.NoVerify }

// isUnchanged reports whether something that looks the same is the snapshot's.
//
// SPEC: Every restore compares content before it calls a file unchanged.
func (r *restoring) isUnchanged(ctx context.Context, j *restoreJob, info fs.FileInfo) (bool, error) {
	hasOtherName := r.nameOf(r.wanted) != string(r.wanted.Name)
	mayBeRewritten := filesys.FillSystem(new(snapshot.Node), info).Links() > 1 || r.grantsRights(&j.node) // see unsafeToKeep
	switch {
	case j.node.Type != snapshot.File:
		return true, nil
	case r.options.Check == nil:
		return !hasOtherName, nil
	case r.verifies():
	case hasOtherName: // the size and time of another file prove nothing
	case j.placed != nil: // two snapshots may hold different versions with the same size and time
	case mayBeRewritten && r.options.Overwrite == IfOutdated && !r.options.DryRun:
	default:
		return true, nil
	}
	return r.hasContent(ctx, j, info)
}

// hasContent reads the file in a job's place, but one with several names only once.
func (r *restoring) hasContent(ctx context.Context, j *restoreJob, info fs.FileInfo) (bool, error) {
	if set := j.dir.set; set != nil && set.same[j.rel] {
		return true, nil
	}
	seen := r.seen.find(info)
	if seen != nil && seen.body == j.node.Body() {
		return true, nil
	}
	same, err := r.readsAs(ctx, j.dir.folder, j.spot.name, &j.node)
	if same && seen != nil {
		seen.body = j.node.Body()
	}
	return same, err
}

// readsAs reports whether a file has a node's content. One that cannot be read has not. The error is the source's.
// Only the walk calls it.
func (r *restoring) readsAs(ctx context.Context, in *filesys.Folder, name string, n *snapshot.Node) (bool, error) {
	f, err := in.OpenSource(name)
	if err != nil {
		return false, nil
	}
	f.SpareLocks() // the program that restores may have a database open itself
	defer f.Close()
	err = r.verify(ctx, f.File(), n, &r.buf)
	if errors.Is(err, snapshot.ErrVerify) || errors.Is(err, errReadAgain) {
		return false, nil
	}
	return err == nil, err
}

// linksToSame reports whether info is a link that the backup followed to a file that is unchanged.
func (r *restoring) linksToSame(ctx context.Context, j *restoreJob, info fs.FileInfo) bool {
	wasFollowed := j.node.Type == snapshot.File && info.Mode()&fs.ModeSymlink != 0 && r.scope.Given()[j.path()]
	if !wasFollowed || r.options.Overwrite == Always || !r.inPlace() { // elsewhere, a link to the original is no copy of it
		return false
	}
	path, err := filepath.EvalSymlinks(filepath.Join(j.dir.folder.Path(), j.spot.name))
	if err != nil {
		return false
	}
	file, err := os.Lstat(path)
	if err != nil || !j.dir.looksSame(j.spot.name, &j.node, file) {
		return false
	}
	if !r.verifies() {
		return true
	}
	same, _ := r.readsAs(ctx, filesys.FolderByPath(filepath.Dir(path)), filepath.Base(path), &j.node) // in doubt it differs
	return same
}

// isOutdated reports whether the backup has seen a later version of what is in a job's place, and nothing has touched
// that since. A database is as new as its journals.
func (r *restoring) isOutdated(j *restoreJob, info fs.FileInfo) bool {
	if r.options.KeepOlder || !r.predates(j, j.spot.name, info) {
		return false
	}
	for _, name := range j.oldJournals() {
		journal, err := j.dir.folder.Lstat(name)
		if err != nil || isIncomplete(journal) || !holdsData(name, journal.Size()) {
			continue
		}
		if !r.predates(j, name, journal) {
			return false
		}
	}
	return true
}

// predates is isOutdated for one name. The date alone does not tell, because any program can set it.
func (r *restoring) predates(j *restoreJob, name string, info fs.FileInfo) bool {
	at, own := j.dir.changedAt(name, &j.node, info), j.changed()
	if !at.Before(own.Time()) || j.dir.disk.sameTime(at, own) {
		return false
	}
	if seen := r.seen.find(info); seen != nil {
		return r.isBeforeBackup(seen.ctime)
	}
	return r.isBeforeBackup(statusChangeOf(j.dir.folder, name, info))
}

// isBeforeBackup reports whether a ctime is known, and lies before the start of the backup.
func (r *restoring) isBeforeBackup(ctime snapshot.Time) bool {
	if ctime == (snapshot.Time{}) {
		return false
	}
	at := ctime.Time()
	if at.Nanosecond() == 0 { // the disk may have cut it to whole seconds, or to even ones
		at = at.Add(2 * time.Second)
	}
	return at.Before(r.options.Started)
}

// statusChangeOf returns the ctime of a name; zero where the system does not say.
func statusChangeOf(f *filesys.Folder, name string, info fs.FileInfo) snapshot.Time {
	var now snapshot.Node
	if filesys.FillSystem(&now, info).Known() {
		return now.CTime
	}
	return f.ChangeTime(name, info)
}

// seenLinks remembers the target's files that have several names. The restore itself changes their ctime when it
// replaces or adds one name, and must not take that for the user's work when it comes to the next.
type seenLinks struct {
	mu    sync.Mutex
	files map[[2]uint64]*seenLink // by device and inode
}

type seenLink struct {
	mtime, ctime snapshot.Time
	size         int64
	body         [32]byte // of a node whose content it was found to have; the walk's
}

// find returns how a file was first seen. It is nil if the file had one name then, or has been written since.
func (s *seenLinks) find(info fs.FileInfo) *seenLink {
	var now snapshot.Node
	id := filesys.FillSystem(&now, info)
	key, mtime := [2]uint64{id.Dev(), id.Ino()}, snapshot.TimeOf(info.ModTime())
	s.mu.Lock()
	defer s.mu.Unlock()
	first := s.files[key]
	if first == nil && id.Links() > 1 && !info.IsDir() {
		first = &seenLink{mtime: mtime, ctime: now.CTime, size: info.Size()}
		s.files[key] = first
	}
	if first == nil || first.mtime != mtime || first.size != info.Size() {
		return nil
	}
	return first
}
