package restorer

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"holdfast/internal/fan"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// A file that is being restored gets its own time when its data is on the disk, and has
// unfinished until then. After a power failure a system may know the name, the size and the
// time of a file whose data was never written: with its own time it would be left as it is.
//
// Files are not flushed one by one: the whole file system is, now and then.
// Its seconds are whole and even, so that coarse clocks keep it.
var unfinished = snapshot.Time{318_281_828, 0} // 1980-02-01

// restoredFile is a file that has unfinished for its time.
type restoredFile struct {
	dir, name string // the folder's path in the target
	node      string // path in the snapshot
	mtime     snapshot.Time
	failures  int64 // restoredTimes.failures before its first write
}

// restoredTimes are the times that are still to be set.
type restoredTimes struct {
	mu       sync.Mutex
	files    []restoredFile
	settling sync.Mutex // held while files are flushed and get their times

	// failures counts failed flushes. The system reports a lost write only once, so a later flush
	// proves nothing about a file that was begun before the failure.
	failures atomic.Int64
}

// fileCost is what a file counts for besides its data when it is decided to flush.
const fileCost = 4 << 10

// waits reports whether a file gets its own time later.
func (r *restoring) waits(j *restoreJob) bool {
	return r.back != nil && j.dir.disk.flushed && j.node.Type == snapshot.File && j.node.Size > 0
}

// finishLater notes a file that is in its place.
func (r *restoring) finishLater(j *restoreJob, failures int64) {
	if !r.waits(j) {
		return
	}
	r.back.Wrote(fileCost)
	r.times.mu.Lock()
	defer r.times.mu.Unlock()
	r.times.files = append(r.times.files, restoredFile{j.dir.at, j.spot.name, j.path(), j.node.MTime, failures})
}

// settleTimes brings everything that is in its place to the disk, and then gives the files
// their own times. If the disk fails they keep unfinished, as do those being written.
func (r *restoring) settleTimes() error {
	r.times.settling.Lock()
	defer r.times.settling.Unlock()
	r.times.mu.Lock()
	files := r.times.files
	r.times.files = nil
	r.times.mu.Unlock()
	if err := r.syncDisks(); err != nil {
		r.times.failures.Add(1)
		return err
	}
	files = slices.DeleteFunc(files, func(f restoredFile) bool { return f.failures != r.times.failures.Load() })
	byFolder := map[string][]restoredFile{}
	for _, f := range files {
		byFolder[f.dir] = append(byFolder[f.dir], f)
	}
	fan.Each(slices.Collect(maps.Values(byFolder)), filesys.MaxWorkers, r.setTimes)
	return nil
}

// setTimes gives files of one folder their times. One that was removed or changed in the
// meantime is left alone.
func (r *restoring) setTimes(files []restoredFile) {
	in, err := r.folderAt(files[0].dir)
	if err == nil {
		defer in.Release()
	}
	for _, f := range files {
		failed := err
		if failed == nil {
			failed = setLateTime(in, f)
		}
		if !errors.Is(failed, fs.ErrNotExist) {
			r.miss(f.node, "time", failed)
		}
	}
}

func setLateTime(in *filesys.Folder, f restoredFile) error {
	info, err := in.Lstat(f.name)
	if err != nil || !isUnfinished(info) {
		return err
	}
	return handle{in: in, name: f.name}.setTime(f.mtime)
}

// folderAt opens a folder of the target by its path in it. It follows no link that has taken a folder's place.
func (r *restoring) folderAt(at string) (*filesys.Folder, error) {
	in := r.top.folder.Retain()
	for _, name := range strings.Split(at, "/")[1:] {
		next, err := subByName(in, name)
		in.Release()
		if err != nil {
			return nil, err
		}
		in = next
	}
	return in, nil
}

func subByName(f *filesys.Folder, name string) (*filesys.Folder, error) {
	info, err := f.Lstat(name)
	if err != nil {
		return nil, err
	}
	return f.Sub(name, info)
}

// isUnfinished reports whether a restore was interrupted before a file's data was on the
// disk.
func isUnfinished(info os.FileInfo) bool {
	return info.Mode().IsRegular() && snapshot.TimeOf(info.ModTime()) == unfinished
}
