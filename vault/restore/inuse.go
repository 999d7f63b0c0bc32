package restore

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/system/inuse"
	"holdfast/snapshot"
	"holdfast/snapshot/filetarget"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
	"holdfast/vault/object"
)

// This file holds the rule for databases that are in use. Their programs go on with the files that they have open, and
// find a mix of two states at their next start. A dry run finds what the restore would change, so the rule follows
// every option that selects files.
//
// SPEC: A restore that would add, replace or delete files of a database in use refuses before it writes anything.

// ErrInUse says that a restore was refused for a database that is in use.
var ErrInUse = errkind.New(errkind.Busy, "a database in the target is in use")

// InUse is such a database.
type InUse struct {
	inuse.Database
	Pattern string // excludes it; empty if the target is its folder, or lies in that
}

func (u InUse) String() string {
	program := cmp.Or(u.Name, "a program")
	if u.PID > 0 {
		program += fmt.Sprintf(" (process %d)", u.PID)
	}
	if u.Deleted {
		return fmt.Sprintf("%s is still using the deleted %s database %s", program, u.Product, u.Path)
	}
	return fmt.Sprintf("%s is using the %s database %s", program, u.Product, u.Path)
}

// InUseError names the databases that a restore would damage. It is an ErrInUse.
type InUseError struct{ Databases []InUse }

func (e *InUseError) Error() string {
	text := e.Databases[0].String()
	if more := len(e.Databases) - 1; more > 0 {
		text += fmt.Sprintf(" (and %d more)", more)
	}
	if e.Databases[0].Deleted {
		return text + ", so all that it writes after a restore would be lost; nothing was written"
	}
	return text + ", which the restore would damage; nothing was written"
}

func (e *InUseError) Unwrap() error { return ErrInUse }

// inUseCheck is what a Run has found out about databases in its target.
type inUseCheck struct {
	finder  *inuse.Finder
	checked map[string]bool // by snapshot and target; false after a look that has failed
	found   []InUse
	kept    []InUse       // that the restore leaves as they are, although they differ
	took    time.Duration // what the checks have taken that no summary has counted yet
}

// CheckSingle returns the InUseError with which Single would refuse. It is for a caller that writes something first.
// A dry run is not refused until its end.
func (r *Run) CheckSingle(ctx context.Context, snap catalog.Snapshot, path string, latest bool) error {
	if _, tried := r.inUse.checked[Pass{Snapshot: snap, Options: r.cfg.Options}.key()]; tried {
		return r.refusalBeforeWriting()
	}
	path, err := r.spell(ctx, snap, path)
	if err != nil { // Single reports it
		return r.refusalBeforeWriting()
	}
	if latest {
		r.checkFlaws(ctx, snap, path, r.cfg.Options.Target) // it decides what would be changed
	}
	_ = r.findInUse(ctx, Pass{Snapshot: snap, Path: path, Options: r.cfg.Options}) // the pass tries again, and reports it
	return r.refusalBeforeWriting()
}

// CheckHosts is CheckSingle for Hosts. A database that any source would harm stops all of them.
func (r *Run) CheckHosts(ctx context.Context, hosts catalog.AllHosts) error {
	folders := hosts.Folders()
	for i, snap := range hosts.Snapshots() {
		if !hosts.IsNamed(snap) {
			r.checkFlaws(ctx, snap, "/", filepath.Join(r.cfg.Options.Target, folders[i])) // it decides what would be changed
		}
	}
	silent := New(r.src, Config{})
	_ = hosts.Restore(ctx, r.cfg.Options, func(string, ...any) {}, func(snap catalog.Snapshot, o restorer.Options) error {
		p := Pass{Snapshot: snap, Path: "/", Options: o}
		if _, tried := r.inUse.checked[p.key()]; tried {
			return nil
		}
		if r.mayHarm(o.Target) {
			p.Options = silent.BesideNewer(ctx, hosts, snap, o)
		}
		_ = r.findInUse(ctx, p) // the pass tries again, and reports it
		return context.Cause(ctx)
	})
	return r.refusalBeforeWriting()
}

func (p Pass) key() string { return p.Snapshot.ID() + p.Options.Target }

// refusal returns an InUseError if any database was found.
func (r *Run) refusal() error {
	if len(r.inUse.found) == 0 {
		return nil
	}
	return &InUseError{slices.Clone(r.inUse.found)}
}

func (r *Run) refusalBeforeWriting() error {
	if r.cfg.Options.DryRun {
		return nil
	}
	return r.refusal()
}

// mayHarm is false for a target that has no files, not even deleted ones in use, and lies in no server's folder.
func (r *Run) mayHarm(target string) bool {
	if r.cfg.OverwriteInUse {
		return false
	}
	if !EmptyFolder(target) {
		return true
	}
	_, inServer := r.inUse.finder.Around(realPath(target))
	_, hadDatabase := r.inUse.finder.DeletedIn(realPath(target))
	return inServer || hadDatabase
}

// findInUse notes the databases that a pass would change. It looks once: a program may be started on the files of an
// early pass while the rest is restored.
func (r *Run) findInUse(ctx context.Context, p Pass) error {
	if r.inUse.checked[p.key()] || !r.mayHarm(p.Options.Target) {
		r.inUse.checked[p.key()] = true
		return nil
	}
	r.inUse.checked[p.key()] = false
	defer func(start time.Time) { r.inUse.took += time.Since(start) }(time.Now())
	data, err := r.src.Read(ctx, p.Snapshot, &object.Counters{})
	if err != nil {
		return err
	}
	defer data.Close()
	p.Data = data
	if p.Options, err = r.guard(ctx, p); err != nil {
		return err
	}
	p.Options = r.consented(p)
	verifies := !p.Options.NoVerify
	p.Options.NoVerify = true
	seemsSame, err := r.lookForInUse(ctx, p)
	if err == nil && seemsSame && verifies { // only now is it worth reading the target twice
		p.Options.NoVerify = false
		_, err = r.lookForInUse(ctx, p)
	}
	r.inUse.checked[p.key()] = err == nil
	return err
}

// lookForInUse makes one dry run. It reports whether a file of a database in use has counted as unchanged, and would be
// replaced if its content differed.
func (r *Run) lookForInUse(ctx context.Context, p Pass) (seemsSame bool, _ error) {
	o := &p.Options
	changes := targetChanges{target: realPath(o.Target), path: p.Path}
	changes.isFile = filetarget.IsFile(o.Target) || r.inUse.isDeletedFile(changes.target)
	o.DryRun, o.Counters, o.Early, o.First, o.Shared = true, nil, nil, nil, nil
	byContent := o.Overwrite == restorer.IfChanged || o.Overwrite == restorer.IfOutdated || o.Verify
	o.Progress = func(e snapshot.Event) {
		path, changed := changes.of(e)
		isSameFile := e.Action == snapshot.Unchanged && !e.Kept && e.Type == snapshot.File
		switch {
		case changed:
			r.inUse.found = r.inUse.with(r.inUse.found, changes.target, path)
		case e.KeptAt != "":
			r.inUse.kept = r.inUse.with(r.inUse.kept, changes.target, path)
		case isSameFile && byContent && !seemsSame:
			_, seemsSame = r.inUse.finder.Of(path)
		}
	}
	_, err := p.run(ctx)
	return seemsSame, err
}

// isDeletedFile reports whether a program still uses a deleted SQLite database that had this path.
func (c *inUseCheck) isDeletedFile(path string) bool {
	if filetarget.NewName(path) == "" {
		return false
	}
	db, found := c.finder.Of(path)
	return found && db.Product == inuse.SQLite
}

// with adds to a list the database in use that has a path, if there is one.
func (c *inUseCheck) with(list []InUse, target, path string) []InUse {
	db, found := c.finder.Of(path)
	if !found || slices.ContainsFunc(list, func(u InUse) bool { return u.Path == db.Path }) {
		return list
	}
	one := InUse{Database: db}
	if rel, err := filepath.Rel(target, db.Path); err == nil && rel != "." && filepath.IsLocal(rel) {
		one.Pattern = "/" + strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`).Replace(filepath.ToSlash(rel))
	}
	return append(list, one)
}

// targetChanges reads the events of a dry run.
type targetChanges struct {
	target string // absolute, and without links
	isFile bool   // the target is a file's path, and all events are of that file or its journals
	path   string // in the snapshot
}

// of returns the path in the file system that an event would add, replace or delete.
func (c targetChanges) of(e snapshot.Event) (path string, changed bool) {
	rel := strings.TrimPrefix(e.Path, strings.TrimSuffix(snapshot.PathIn(c.path), "/"))
	if rel == "" && e.Type != snapshot.Dir { // a single file keeps its name
		rel = filepath.Base(e.Path)
	}
	if c.isFile {
		rel = ""
	}
	path = filepath.Join(c.target, rel)
	if e.Action == snapshot.Done && e.Type == snapshot.Dir {
		info, err := os.Lstat(path)
		return path, err != nil || !info.IsDir()
	}
	return path, e.Action == snapshot.Done || e.Action == snapshot.Deleted
}

// realPath follows the links in as much of a path as exists.
func realPath(path string) string {
	if abs, err := filepath.Abs(path); err == nil {
		path = abs
	}
	if real, err := filepath.EvalSymlinks(path); err == nil {
		return real
	}
	if dir := filepath.Dir(path); dir != path {
		return filepath.Join(realPath(dir), filepath.Base(path))
	}
	return path
}
