package drill

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/linkguard"
	"holdfast/snapshot"
	"holdfast/snapshot/database"
)

// mostDatabases is how many databases of a source a sample has in any case, and how many changed files are named.
const mostDatabases = 10

// nameChanged warns of the files, repositories, databases and maildirs that changed while the backup read them.
func (r *reading) nameChanged(ctx context.Context, v view) {
	all, named := v.Snapshot.Info.Stats.Changed+v.Snapshot.Info.Stats.Torn, int64(0)
	if all == 0 {
		return
	}
	_ = snapshot.Walk(ctx, v, v.Snapshot.Info.Root, "/", func(path string, n *snapshot.Node) error { // reading the files reports a folder that is lost
		if n.Changed && named < mostDatabases {
			named++
			r.catalog.Warn("%q was in use during backup %.8s, and may be inconsistent", path, v.Snapshot.ID())
		}
		return nil
	})
	if named > 0 && all > named {
		r.catalog.Warn("so were %d more files; a restore names them", all-named)
	}
}

// checkDatabase has SQLite check a database that write puts into the workspace. Damage fails the drill.
//
// SPEC: A database that was stored consistently and passes `quick_check` fails no drill.
func (r *reading) checkDatabase(ctx context.Context, v view, path string, write func(to string) error) {
	err := r.checkCopy(ctx, write)
	switch {
	case ctx.Err() != nil || err == nil:
	case isDamage(ctx, v, path, err):
		r.fail(v.Snapshot, path, &DatabaseError{Path: path, of: v.Snapshot, err: err})
	case errors.Is(err, database.ErrDoubtful):
		r.catalog.Warn("the database %q has come back as it was stored, but %v; run PRAGMA integrity_check in its own program", path, err)
	default:
		r.catalog.Warn("the database %q was not checked: %v", path, err)
	}
}

func (r *reading) checkCopy(ctx context.Context, write func(to string) error) error {
	dir, err := linkguard.MkdirTemp(r.workspace, "database-")
	if err != nil {
		return err
	}
	defer linkguard.RemoveAll(dir)
	if err := write(filepath.Join(dir, "db")); err != nil {
		return err
	}
	return database.Check(ctx, filepath.Join(dir, "db"))
}

// isDamage judges the result of a check. A doubt counts against a database that was written to while the backup read it.
func isDamage(ctx context.Context, v view, path string, checked error) bool {
	if !errors.Is(checked, database.ErrDoubtful) {
		return errors.Is(checked, database.ErrDamaged)
	}
	n, err := snapshot.Find(ctx, v, v.Snapshot.Info.Root, path)
	return err != nil || n.Changed
}

// checkWritten checks a file of the scratch folder, if it is a database.
func (r *reading) checkWritten(ctx context.Context, v view, target, path string) {
	at := filepath.Join(target, filepath.FromSlash(path))
	f, err := os.Open(at)
	if err != nil {
		return // it has another name here, or a mode that keeps this user out
	}
	defer f.Close()
	var start [16]byte
	if n, _ := f.ReadAt(start[:], 0); snapshot.IsDatabase(start[:n]) {
		r.checkDatabase(ctx, v, path, func(to string) error { return database.Duplicate(f, at, to) })
	}
}

// checkStored checks a database of the snapshot.
func (r *reading) checkStored(ctx context.Context, v view, path string) {
	r.checkDatabase(ctx, v, path, func(to string) error { return fetchDatabase(ctx, v, path, to) })
}

// fetchDatabase writes a database of the snapshot, with the journals that were stored beside it.
func fetchDatabase(ctx context.Context, v view, path, to string) error {
	for _, suffix := range append(snapshot.JournalSuffixes(), "") {
		f, err := linkguard.OpenFile(to+suffix, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o666)
		if err != nil {
			return err
		}
		err = snapshot.Dump(ctx, v, v.Snapshot.Info.Root, path+suffix, diskspace.Sparing(f))
		if err = errors.Join(err, f.Close()); err != nil && !errors.Is(err, snapshot.ErrNotFound) {
			return err
		}
	}
	return nil
}

// mayBeDatabase reports whether a size holds SQLite's smallest page. A damaged database may end within a page.
func mayBeDatabase(size int64) bool { return size >= 512 }
