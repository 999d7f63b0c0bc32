package inuse

import (
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"holdfast/internal/sqlitefile"
)

// This file finds databases by the paths that their files had. A program goes on writing to a deleted file, so all that
// it takes after a restore is lost when it ends.
//
// SPEC: A database whose files were deleted under its running program is still in use.

// deletedFile is open, and no longer has its name.
type deletedFile struct {
	Program
	handle string // the path in /proc that still opens it
	server string // the product, if this is a server's data folder
}

// deletedAt returns the database that was at a path: a server's folder, or a file.
func (f *Finder) deletedAt(path string) (Database, bool) {
	deleted := f.running().deleted
	file, found := deleted[path]
	if !found {
		return Database{}, false
	}
	db := Database{Product: file.server, Path: path, Program: file.Program, Deleted: true}
	_, hadLog := deleted[path+"-wal"]
	switch p, isServer := productOf(file.Name); {
	case file.server != "":
	case isServer && p.isData(filepath.Base(path)):
		db.Product = p.Name
	case hadLog || isRegular(path+"-wal") || file.isSQLite():
		db.Product = SQLite
	default:
		return Database{}, false
	}
	return db, true
}

// DeletedIn returns a database in use that was deleted at or below a clean, absolute path.
func (f *Finder) DeletedIn(dir string) (Database, bool) {
	for _, path := range slices.Sorted(maps.Keys(f.running().deleted)) {
		if rel, err := filepath.Rel(dir, path); err != nil || !filepath.IsLocal(rel) {
			continue
		}
		if db, found := f.deletedAt(path); found {
			return db, true
		}
	}
	return Database{}, false
}

func (d deletedFile) isSQLite() bool {
	if info, err := os.Stat(d.handle); err != nil || !info.Mode().IsRegular() {
		return false
	}
	file, err := os.OpenFile(d.handle, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return false
	}
	defer Close(file)
	start, _ := io.ReadAll(io.NewSectionReader(file, 0, 16)) // what cannot be read is no database
	return sqlitefile.IsDatabase(start)
}
