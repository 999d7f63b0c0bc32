package backuprun

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// ErrEmptyStream says that a stream had no bytes, and that no snapshot was made of it.
var ErrEmptyStream = errors.New("the stream was empty; no snapshot was made")

// emptied returns what held files in the last snapshot of this source and holds none now:
// snapshot.Snapshot.Emptied. These are given paths, and folders below them at which another
// file system was mounted. Empty files count as none: a dump that has failed leaves one, and people
// put one where a disk is to be mounted. Of a list only folders count: that one of its files is gone
// is listed as unread. A missing disk counts even if its mount point has files.
func (c *pathNotes) emptied(ctx context.Context, stats snapshot.Stats) [][]byte {
	c.noting.Lock()
	defer c.noting.Unlock()
	before, now, meant := c.heldBefore(), filled{}, filled{}
	if len(before) == 0 {
		before = c.heldAsTyped()
	}
	begun := c.heldRows(c.begunID())
	maps.Copy(before, begun)
	sure := c.knowsRules() // before tells all; else it may be of other rules
	withoutFiles, withoutBytes := c.archiver.Bare()
	bare, blank, listed := setOf(withoutFiles), setOf(withoutBytes), setOf(c.job.Archive.Listed)
	last := lastHeld{pathNotes: c}
	defer last.close()
	anyJob, gained := c.heldByOtherJobs(), c.gainedSince()
	heldSince := func(path string) bool { // this job's rows may be older than the last snapshot
		return c.isVacant(path) && (anyJob[c.pathID(path)] || !listed[path] && last.held(ctx, path, false))
	}
	hasContent := stats.Bytes > 0 || len(c.archiver.KeysLeftOut()) > 0 // keys are there, although they are not stored
	var out [][]byte
	var ended []string // their former files are no longer expected
	for _, p := range c.common.Paths {
		path := string(p)
		switch {
		case hasContent && !blank[path]:
			if !listed[path] || c.isFolder(path) {
				now.add(c.pathID(path))
			}
		case c.mayBeEmpty(path):
			ended = append(ended, path)
		case before[c.pathID(path)] && (sure || begun[c.pathID(path)] || bare[path] || stats.Bytes == 0 || c.isVacant(path)),
			!sure && !listed[path] && last.held(ctx, path, bare[path]), heldSince(path), gained(path) && c.isVacant(path):
			now.add(c.pathID(path))
			out = append(out, p)
		}
	}
	mounted, gone := c.archiver.Mounted()
	for _, p := range mounted {
		now.add(c.pathID(p))
	}
	unmounted, retired := c.unmountedDisks(ctx, &last, setOf(slices.Concat(catalog.Texts(out), ended, gone)))
	c.unmounted = unmounted
	ended = append(ended, retired...)
	for _, p := range slices.Concat(gone, c.unmounted) {
		if c.mayBeEmpty(p) {
			ended = append(ended, p)
			continue
		}
		now.add(c.pathID(p))
		out = append(out, []byte(p))
	}
	for _, p := range ended {
		meant.add(c.pathID(p))
	}
	c.unreturned = c.findUnreturned(catalog.Texts(out))
	if !c.job.AllowEmpty && (len(out) > 0 || stats.Unread > stats.Attributes) {
		maps.Copy(now, before) // what lies behind the rest was not seen: a disk that fails today may be gone tomorrow
		maps.DeleteFunc(now, func(id [16]byte, _ bool) bool { return meant[id] })
	}
	if !c.job.dryRun {
		c.keepMountPoints(slices.Concat(mounted, gone))
		c.keepSamples(mounted, catalog.Texts(out), ended)
		c.keepHeld(now, meant, c.archiver.Omitted())
	}
	return out[:min(len(out), snapshot.MaxEmptied)]
}

// heldAsTyped returns the rows that this source has left under the spelling that was typed. On Windows
// earlier programs recorded that one, and not the one on disk.
func (c *pathNotes) heldAsTyped() filled {
	var typed []string
	for _, path := range c.job.Paths {
		if abs, err := filepath.Abs(path); err == nil {
			typed = append(typed, abs)
		}
	}
	slices.Sort(typed)
	rows, held, out := c.heldRows(c.idUnder(c.common.Host, slices.Compact(typed)...)), map[string]bool{}, filled{}
	for _, path := range typed {
		if len(rows) > 0 && rows[c.pathID(path)] {
			held[snapshot.FoldPath(path)] = true
		}
	}
	for _, path := range c.given {
		if held[snapshot.FoldPath(path)] {
			out.add(c.pathID(path))
		}
	}
	return out
}

func setOf(paths []string) map[string]bool {
	out := make(map[string]bool, len(paths))
	for _, p := range paths {
		out[p] = true
	}
	return out
}

// readAt returns where the backup reads a path.
func (c *pathNotes) readAt(path string) string {
	if c.archiver == nil {
		return c.job.Archive.ReadAt(path)
	}
	return c.archiver.ReadAt(path)
}

// answers is false for a path whose mount the backup has given up: a look at it would hang.
func (c *pathNotes) answers(path string) bool {
	return c.archiver == nil || c.archiver.Answers(c.readAt(path))
}

func (c *pathNotes) isFolder(path string) bool {
	if !c.answers(path) {
		return false
	}
	info, err := os.Stat(c.readAt(path))
	return err == nil && info.IsDir()
}

// isVacant reports whether a path is an empty file, or looks like a mount point without its disk. No
// exclusion explains that nothing of it is stored.
func (c *pathNotes) isVacant(path string) bool {
	blank := func(info fs.FileInfo, err error) bool {
		return err == nil && info.Mode().IsRegular() && info.Size() == 0
	}
	if !c.isFolder(path) {
		return c.answers(path) && blank(os.Stat(c.readAt(path)))
	}
	items, err := os.ReadDir(c.readAt(path))
	return err == nil && !slices.ContainsFunc(items, func(item fs.DirEntry) bool {
		return item.Name() != "lost+found" && !(item.Type().IsRegular() && blank(item.Info()))
	})
}

func (c *pathNotes) isMissing(path string) bool {
	if !c.answers(path) {
		return false
	}
	_, err := os.Lstat(c.readAt(path))
	return errors.Is(err, fs.ErrNotExist)
}

// gainedSince tells which paths have begun to hold files since this source last found them empty: the
// machine may have had another name meanwhile. A given name stands for another machine.
func (c *pathNotes) gainedSince() func(path string) bool {
	rows := c.heldRows(c.anyNameID())
	return func(path string) bool { return c.common.OwnName && !c.common.Within && rows[c.gainedID(path)] }
}

// heldByOtherJobs returns the rows of the job of this source that ran last. For new rules it returns
// those of all its jobs: the last one may leave out a disk that this one stored before it was changed.
func (c *pathNotes) heldByOtherJobs() filled {
	source := c.source()
	if c.knowsRules() {
		return c.heldRows(source)
	}
	return c.rowsBeginning(source[:8])
}

// wasMounted returns archiver.Options.WasMounted. It also knows the disks that another job of this source,
// or one under another host name, has found since this one last ran.
func (c *pathNotes) wasMounted() func(path string) bool {
	held, anyJob, gained := c.heldBefore(), c.heldByOtherJobs(), c.gainedSince()
	maps.Copy(held, c.heldRows(c.begunID()))
	return func(path string) bool {
		id := c.pathID(path)
		return held[id] || (anyJob[id] || gained(path)) && !c.job.Archive.OneFileSystem && (c.isVacant(path) || c.isMissing(path))
	}
}
