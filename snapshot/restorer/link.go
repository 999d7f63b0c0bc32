package restorer

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"sync"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// restoredLinks makes names of one file names of one file again. The first name
// that comes up is restored; the others wait for it and are then linked to it.
type restoredLinks struct {
	mu    sync.Mutex
	files map[[32]byte]*restoredLink // by linkKey
}

type restoredLink struct {
	key     [32]byte
	first   string        // path in the target, when it is in its place
	known   bool          // it is
	mtime   snapshot.Time // of that name in the snapshot
	stamp   snapshot.Time // and on the disk, when it got its place
	waiting []restoreJob
}

// claim reports whether the job is to be done now; if not, it has been taken over
// and waits for another name.
func (l *restoredLinks) claim(j *restoreJob) bool {
	if !j.node.Linked() {
		return true
	}
	key := j.node.LinkKey()
	l.mu.Lock()
	defer l.mu.Unlock()
	f := l.files[key]
	switch {
	case f == nil:
		j.link = &restoredLink{key: key}
		l.files[key] = j.link
	case f.known:
		j.link = f
	default:
		f.waiting = append(f.waiting, *j)
		return false
	}
	return true
}

func (l *restoredLinks) known(f *restoredLink) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return f.known
}

// done says that a first name is in its place, and returns those that waited.
func (l *restoredLinks) done(j *restoreJob) []restoreJob {
	f := j.link
	if f == nil {
		return nil
	}
	var stamp snapshot.Time
	if info, err := j.dir.folder.Lstat(j.spot.name); err == nil {
		stamp = snapshot.TimeOf(info.ModTime())
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	f.first, f.known, f.mtime, f.stamp = j.at(), true, j.node.MTime, stamp
	waiting := f.waiting
	f.waiting = nil
	for i := range waiting {
		waiting[i].link = f
	}
	return waiting
}

// another returns a name to be restored in place of a first one that failed.
func (l *restoredLinks) another(j *restoreJob) (restoreJob, bool) {
	f := j.link
	if f == nil {
		return restoreJob{}, false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(f.waiting) == 0 {
		delete(l.files, f.key)
		return restoreJob{}, false
	}
	next := f.waiting[0]
	f.waiting = f.waiting[1:]
	next.link = f
	return next, true
}

// abandon lets go of names that still wait when a run ends early.
func (l *restoredLinks) abandon() {
	for _, f := range l.files {
		for _, j := range f.waiting {
			j.dir.done()
		}
		f.waiting = nil
	}
}

// linkUp makes another name of a file that is in its place. Where the file system
// knows no such links, or a program has changed the file since, the name becomes a file of its own.
func (r *restoring) linkUp(ctx context.Context, j *restoreJob, buf *[]byte) {
	if ctx.Err() != nil {
		return
	}
	if r.linked(j) {
		r.inPlaceNow(j, false)
		return
	}
	err := r.makeLink(j)
	if err != nil && r.isSame(j) {
		err = r.keep(j) // a file of its own, from an earlier run
		if err == nil {
			return
		}
	} else if err != nil && j.split { // now it may be replaced
		err = r.makeLink(j)
	}
	if err == nil {
		r.count.Spared.Add(j.node.Size)
	} else if !errors.Is(err, snapshot.ErrFull) {
		err = r.write(ctx, j, buf)
	}
	if err != nil {
		r.fail(j.path(), j.node.Type, err)
		return
	}
	r.inPlaceNow(j, true)
}

// linked reports whether both names are one file already, which is as it was restored.
func (r *restoring) linked(j *restoreJob) bool {
	if !j.spot.found {
		return false
	}
	a, errA := r.top.folder.Lstat(j.link.first[1:])
	b, errB := j.dir.folder.Lstat(j.spot.name)
	return errA == nil && errB == nil && oneFile(a, b) && j.link.isAt(j, j.spot.name)
}

// oneFile reports whether two names are hard links to one file. Some shares repeat inode numbers, so
// the rest has to agree too.
func oneFile(a, b fs.FileInfo) bool {
	var x, y snapshot.Node
	if id := filesys.FillSystem(&x, a); id != filesys.FillSystem(&y, b) || id.Known() && id.Links() < 2 {
		return false
	}
	return os.SameFile(a, b) && a.Mode() == b.Mode() && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime()) &&
		x.CTime == y.CTime && x.UID == y.UID && x.GID == y.GID
}

func (r *restoring) makeLink(j *restoreJob) error {
	temp := r.tempName()
	if err := r.hardLink(j.link.first, j.dir, temp); err != nil {
		return onTarget(err)
	}
	defer j.dir.folder.Root().Remove(temp) // it is there still if both were one file already
	if !j.link.isAt(j, temp) {
		return filesys.ErrReplaced
	}
	return r.rename(j, temp)
}

// isAt reports whether a name in the job's folder has the file as it was restored.
func (f *restoredLink) isAt(j *restoreJob, name string) bool {
	info, err := j.dir.folder.Lstat(name)
	if err != nil {
		return false
	}
	n := j.node
	n.MTime = f.mtime
	if snapshot.TimeOf(info.ModTime()) == f.stamp { // its own time may come later, or never
		n.MTime = f.stamp
	}
	return j.dir.looksSame(name, &n, info)
}
