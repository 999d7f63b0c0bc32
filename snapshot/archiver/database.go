package archiver

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"holdfast/internal/sqlitefile"
	"holdfast/internal/system/stall"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// This file holds the rule for SQLite databases. One at rest is stored as it is. One in use is stored as a consistent copy
// without its journals, or else as a plain file with them, and marked as changed.
//
// SPEC: A file at rest comes back byte for byte, whatever it looks like.

var errNoHeader = errors.New("its journal holds data, and SQLite cannot read it; it may be encrypted")

// storeDatabase stores a consistent state of a file if that is a database. If it reports false, the file is to be read like any other.
func (r *archiving) storeDatabase(ctx context.Context, j *fileJob, f filesys.SourceFile, info fs.FileInfo) (stored bool, _ error) {
	defer j.journaled.settle(storedPlain)
	if r.options.CopyDatabase == nil || info.Size() < snapshot.SmallestPage {
		return false, nil
	}
	if header := headerOf(f); !snapshot.IsDatabase(header[:]) {
		if j.journaled != nil && hasDataInJournal(j.in, j.name) {
			r.noteChanged(j, errNoHeader)
		}
		return false, nil
	}
	j.node.Database = true
	if stored, err := r.storeAtRest(ctx, j, f, info); stored {
		return true, err
	}
	return r.storeCopy(ctx, j, f, info)
}

// headerOf leaves errors to the reading of the whole file.
func headerOf(f filesys.SourceFile) (h sqlitefile.Header) {
	_, _ = f.ReadAt(h[:], 0)
	return h
}

// storeAtRest reads a database in place, without holding a lock. It reports false, and leaves the job as it was, unless the
// database was at rest from start to end.
func (r *archiving) storeAtRest(ctx context.Context, j *fileJob, f filesys.SourceFile, info fs.FileInfo) (stored bool, _ error) {
	header := headerOf(f) // it counts commits, also where time stamps lag
	journals := journalStates(j.in, j.name)
	now := snapshot.TimeOf(r.options.Now())
	showsWrites := j.node.MTime.Settled(snapshot.Span{From: now, To: now}) && j.node.CTime.Settled(snapshot.Span{From: now, To: now})
	if !showsWrites || !r.isAtRest(ctx, j, f, info) {
		return false, nil
	}
	attempt := *j
	in := newPieceReader(r, f, info)
	err := r.store(ctx, &attempt, in)
	if err != nil && in.err == nil {
		return true, err
	}
	readWhole := err == nil && !in.short
	undisturbed := headerOf(f) == header && slices.EqualFunc(journals, journalStates(j.in, j.name), sameState)
	if !readWhole || !undisturbed || !r.isAtRest(ctx, j, f, info) {
		r.progress.Bytes.Add(-in.read)
		return false, nil
	}
	in.holes.Finish()
	in.describe(&attempt.node)
	j.node = attempt.node
	j.node.Verbatim = true
	j.journaled.settle(storedAtRest)
	return true, nil
}

// isAtRest reports whether a database is at rest, and has not changed since info was taken.
func (r *archiving) isAtRest(ctx context.Context, j *fileJob, f filesys.SourceFile, info fs.FileInfo) bool {
	path := filepath.Join(j.in.Path(), j.name)
	if r.options.DatabaseAtRest == nil || !stall.Ask(f.Mount(), func() bool { return r.options.DatabaseAtRest(ctx, path, info) }) {
		return false
	}
	now, err := f.Stat()
	return err == nil && !touched(info, now)
}

// storeCopy stores a local copy of a database. If there can be none, it names the database and reports false.
func (r *archiving) storeCopy(ctx context.Context, j *fileJob, f filesys.SourceFile, info fs.FileInfo) (stored bool, _ error) {
	copied, err := r.copyOf(ctx, filepath.Join(j.in.Path(), j.name), f, info)
	if errors.Is(err, stall.ErrNoAnswer) {
		return true, &sourceError{err}
	}
	if err == nil {
		defer copied.done()
		info, err = copied.file.Stat()
	}
	if err != nil {
		r.noteChanged(j, filesys.Cause(err))
		return false, nil
	}
	j.journaled.settle(storedCopy)
	for _, suffix := range snapshot.JournalSuffixes() { // a restore must not take the file alone for the same as this copy
		if log, err := j.in.Lstat(j.name + suffix); err == nil && log.Size() > 0 && log.ModTime().After(j.node.MTime.Time()) {
			j.node.MTime = snapshot.TimeOf(log.ModTime())
		}
	}
	in := newPieceReader(r, filesys.SourceFileOf(copied.file, nil), info)
	defer in.holes.Finish()
	err = r.store(ctx, j, in)
	in.describe(&j.node)
	return true, err
}

// databaseCopy is a result of Options.CopyDatabase.
type databaseCopy struct {
	file *os.File
	done func()
}

// copyOf waits for the copy of a database as long as its mount answers.
func (r *archiving) copyOf(ctx context.Context, path string, f filesys.SourceFile, info fs.FileInfo) (databaseCopy, error) {
	return stall.Work(f.Mount(), func() (c databaseCopy, err error) {
		c.file, c.done, err = r.options.CopyDatabase(ctx, path, info)
		return c, err
	}, func(c databaseCopy) { c.done() }, f.Probe)
}

// noteChanged marks a file whose content may be of no single moment. Why is nil unless it is a database that could not be copied.
func (r *archiving) noteChanged(j *fileJob, why error) {
	if j.node.Changed {
		return
	}
	j.node.Changed = true
	r.countChanged(j.path, why)
}

func (r *archiving) countChanged(path string, why error) {
	r.changed.Add(1)
	r.notes.mu.Lock()
	defer r.notes.mu.Unlock()
	if len(r.notes.changed) < snapshot.MaxFailures {
		r.notes.changed = append(r.notes.changed, snapshot.Failure{Path: path, Err: why})
	}
}
