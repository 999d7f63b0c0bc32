package restorer

import (
	"io/fs"
	"os"
	"strings"
	"sync"
	"time"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// disk is one file system that a restore writes to. What it can hold is tried out when it
// matters, with a file that is removed again.
type disk struct {
	folder *filesys.Folder // a directory on it
	id     filesys.Identity
	temp   func() string // names for files that are tried out; nil in a dry run
	// flushed says that syncAll makes the data of all files on it durable.
	flushed bool

	exactOnce, dotsOnce, foldOnce sync.Once
	exact, dots, fold             bool
}

// oddTime is one that every coarse clock changes.
var oddTime = snapshot.Time{1_700_000_001, 987_654_321}

// keepsDots reports whether a name is kept as it is at its end: some disks drop dots and
// spaces there.
func (d *disk) keepsDots(name string) bool {
	if strings.TrimRight(name, ". ") == name {
		return true
	}
	d.dotsOnce.Do(func() {
		d.dots = !d.finds(".", "") && !d.finds(" ", "")
	})
	return d.dots
}

// folds reports whether the disk takes names for one that differ in case, or in how an
// accent is written.
func (d *disk) folds() bool {
	d.foldOnce.Do(func() {
		d.fold = d.finds("-a", "-A") || d.finds("-\u00e9", "-e\u0301")
	})
	return d.fold
}

// finds reports whether a file whose name ends in one way is found under another ending.
func (d *disk) finds(made, sought string) (found bool) {
	d.try(made, func(name string) {
		_, err := d.folder.Lstat(strings.TrimSuffix(name, made) + sought)
		found = err == nil
	})
	return found
}

// try calls f with the name of an empty file, which ends so, if the disk lets one be made.
func (d *disk) try(end string, f func(name string)) {
	if d.temp == nil {
		return
	}
	name := d.temp() + end
	file, err := d.folder.Root().OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return
	}
	file.Close()
	defer d.folder.Root().Remove(name)
	f(name)
}

// sameTime reports whether a file's time is what the disk makes of the one in the snapshot:
// many round it, and some cannot hold every year.
func (d *disk) sameTime(found time.Time, want snapshot.Time) bool {
	if snapshot.TimeOf(found) == want {
		return true
	}
	if d.temp == nil { // a dry run tries nothing out
		off := want.Time().Sub(found)
		return found.Nanosecond() == 0 && off > 0 && off < 2*time.Second
	}
	d.exactOnce.Do(func() {
		now := d.store(oddTime)
		d.exact = now == oddTime || now[0] < oddTime[0]-1 || now[0] > oddTime[0]+1 // or it keeps none at all
	})
	if d.exact {
		return false
	}
	const day = 24 * time.Hour // the disk keeps the time of some zone
	if want.Time().Before(fatEpoch) && found.Sub(fatEpoch).Abs() < day {
		return true
	}
	return d.store(want) == snapshot.TimeOf(found)
}

// fatEpoch is what FAT and exFAT make of all earlier times, some of them not before the disk
// is mounted again.
var fatEpoch = time.Date(1980, 1, 1, 0, 0, 0, 0, time.UTC)

// store returns what the disk makes of a time; the time itself if that cannot be tried out.
func (d *disk) store(t snapshot.Time) snapshot.Time {
	out := t
	d.try("", func(name string) {
		if (handle{in: d.folder, name: name}).setTime(t) != nil {
			return
		}
		if info, err := d.folder.Lstat(name); err == nil {
			out = snapshot.TimeOf(info.ModTime())
		}
	})
	return out
}

// diskOf returns the file system of a directory that was there before, by what the system
// says of it: nearly always that of its parent.
func (r *restoring) diskOf(parent *disk, f *filesys.Folder, info fs.FileInfo) *disk {
	id := filesys.FillSystem(new(snapshot.Node), info)
	if parent != nil && (!id.Known() || id.Dev() == parent.id.Dev()) {
		return parent
	}
	d := &disk{folder: f.Retain(), id: id, flushed: flushesAll && !ownFlush(f.Self())}
	if !r.options.DryRun {
		d.temp = r.tempName
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.disks = append(r.disks, d)
	return d
}

// syncDisks brings to the disk what was written to any of them.
func (r *restoring) syncDisks() error {
	r.mu.Lock()
	disks := r.disks
	r.mu.Unlock()
	for _, d := range disks {
		if err := syncAll(d.folder.Self()); err != nil {
			return err
		}
	}
	return nil
}
