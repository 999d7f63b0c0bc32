package inuse

import (
	"path/filepath"
	"slices"
)

// Product is a kind of database server.
type Product struct {
	Name     string
	Programs []string
	// Marker is the name, or the extension, of a file that it has in its data folder while it runs.
	Marker string

	locked string   // a file in that folder on which it holds a POSIX lock
	data   []string // patterns of its data files, which may lie in other folders
}

// The servers that are known. MySQL stands for MariaDB too.
const (
	PostgreSQL = "PostgreSQL"
	MySQL      = "MySQL"
	MongoDB    = "MongoDB"
	SQLServer  = "SQL Server"
	Firebird   = "Firebird"
)

// Products returns them.
func Products() []Product {
	return []Product{
		{PostgreSQL, []string{"postgres", "postmaster"}, "postmaster.pid", "", nil},
		{MySQL, []string{"mariadbd", "mysqld"}, "ibtmp1", "ibdata1", []string{"*.ibd", "*.ibu", "*.MY[DI]", "*.MA[DI]", "ibdata*", "ib_logfile*", "#ib_redo*", "undo*"}},
		{MongoDB, []string{"mongod"}, "mongod.lock", "WiredTiger.lock", nil},
		{SQLServer, []string{"sqlservr"}, "master.mdf", "", []string{"*.[lmn]df"}},
		{Firebird, []string{"firebird"}, ".fdb", "", []string{"*.[fFgG][dD][bB]"}},
	}
}

// productOf returns the server that a program is.
func productOf(program string) (Product, bool) {
	for _, p := range Products() {
		if slices.Contains(p.Programs, program) {
			return p, true
		}
	}
	return Product{}, false
}

func (p Product) isData(name string) bool {
	return slices.ContainsFunc(p.data, func(pattern string) bool {
		matches, _ := filepath.Match(pattern, name) // the patterns are valid
		return matches
	})
}
