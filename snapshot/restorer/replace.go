package restorer

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// This file holds the rule of which existing files a restore replaces.
//
// SPEC: Without `--overwrite` or `--delete`, a restore replaces a file only if holdfast left it incomplete, or an earlier
// snapshot or state of the bucket has that very content at that path.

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
	case o.Overwrite == IfOutdated:
		return r.judgeByContent(ctx, j, info)
	}
	return toSpare, nil
}

// judgeByContent decides about something that differs from the snapshot's, if only by its date.
func (r *restoring) judgeByContent(ctx context.Context, j *restoreJob, info fs.FileInfo) (verdict, error) {
	unit, journalsDiffer := info.(withJournals)
	if journalsDiffer {
		info = unit.FileInfo
	}
	found, err := r.noteOrigin(ctx, j, j.dir.existing(j.spot.name, j.path(), info), &j.node)
	if found == unsaved {
		return toSpare, err
	}
	onlyDateDiffers := found == inSnapshot && !journalsDiffer
	hasLaterDate := !info.ModTime().Before(j.node.MTime.Time())
	switch {
	case onlyDateDiffers && hasLaterDate, onlyDateDiffers && r.options.KeepOlder, onlyDateDiffers && r.atOrigin:
		return toLeave, nil
	case r.options.KeepOlder:
		return toSpare, nil
	}
	return r.judgeJournals(ctx, j)
}

// judgeJournals decides about a file whose own content is saved. A database is saved only if its journals are too.
func (r *restoring) judgeJournals(ctx context.Context, j *restoreJob) (verdict, error) {
	for _, name := range j.oldJournals() {
		info, err := j.dir.folder.Lstat(name)
		if err != nil || isIncomplete(info) {
			continue
		}
		var wanted *snapshot.Node
		if i := slices.IndexFunc(j.journals(), func(o restoreJob) bool { return o.spot.name == name }); i >= 0 {
			wanted = &j.journals()[i].node
		}
		path := j.path() + strings.TrimPrefix(name, j.spot.name)
		found, err := r.noteOrigin(ctx, j, j.dir.existing(name, path, info), wanted)
		if err != nil {
			return toSpare, err
		}
		if found == unsaved && holdsData(name, info.Size()) {
			return toSpare, nil
		}
	}
	return toWrite, nil
}

// noteOrigin is originOf for a job's file or one of its journals. The job remembers what is saved.
func (r *restoring) noteOrigin(ctx context.Context, j *restoreJob, item existingItem, wanted *snapshot.Node) (origin, error) {
	before := stampOf(item.in, item.name, item.info)
	found, err := r.originOf(ctx, item, wanted)
	if found == unsaved {
		return unsaved, err
	}
	if j.saved == nil {
		j.saved = map[string]stamp{}
	}
	j.saved[item.name] = before
	return found, nil
}

// isStillSaved reports whether a name was found to be saved, and has not been written since.
func (j *restoreJob) isStillSaved(name string) bool {
	before, ok := j.saved[name]
	if !ok {
		return false
	}
	info, err := j.dir.folder.Lstat(name)
	return err == nil && before.stillHolds(stampOf(j.dir.folder, name, info))
}

// replacesOnlySaved reports whether a job would still replace only saved content.
func (j *restoreJob) replacesOnlySaved() bool {
	isAtRisk := func(journal string) bool {
		info, err := j.dir.folder.Lstat(journal)
		return err == nil && !isIncomplete(info) && holdsData(journal, info.Size()) && !j.isStillSaved(journal)
	}
	return j.isStillSaved(j.spot.name) && !slices.ContainsFunc(j.oldJournals(), isAtRisk)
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
	same, err := r.readsAs(ctx, r.src, j.dir.folder, j.spot.name, &j.node)
	if same && seen != nil {
		seen.body = j.node.Body()
	}
	return same, err
}

// readsAs reports whether a file has a node's content. One that cannot be read has not. The error is the source's.
// Only the walk calls it.
func (r *restoring) readsAs(ctx context.Context, src snapshot.Source, in *filesys.Folder, name string, n *snapshot.Node) (bool, error) {
	same, err := Comparer{Source: src, Check: r.options.Check, Buffer: &r.buf, fromDisk: r.options.Verify}.readsAs(ctx, in, name, n)
	if errors.Is(err, ErrUnreadable) {
		return false, nil
	}
	return same, err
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
	same, _ := r.readsAs(ctx, r.src, filesys.FolderByPath(filepath.Dir(path)), filepath.Base(path), &j.node) // in doubt it differs
	return same
}

// seenLinks remembers the target's files that have several names, so that each is read once.
type seenLinks struct {
	mu    sync.Mutex
	files map[[2]uint64]*seenLink // by device and inode
}

type seenLink struct {
	mtime snapshot.Time
	size  int64
	body  [32]byte // of a node whose content it was found to have; the walk's
}

// find returns how a file was first seen. It is nil if the file had one name then, or has been written since.
func (s *seenLinks) find(info fs.FileInfo) *seenLink {
	id := filesys.FillSystem(new(snapshot.Node), info)
	key, mtime := [2]uint64{id.Dev(), id.Ino()}, snapshot.TimeOf(info.ModTime())
	s.mu.Lock()
	defer s.mu.Unlock()
	first := s.files[key]
	if first == nil && id.Links() > 1 && !info.IsDir() {
		first = &seenLink{mtime: mtime, size: info.Size()}
		s.files[key] = first
	}
	if first == nil || first.mtime != mtime || first.size != info.Size() {
		return nil
	}
	return first
}
