package snapshot

import (
	"strings"

	"holdfast/internal/sqlitefile"
)

// IsDatabase reports whether a file that begins with these bytes is an SQLite database.
func IsDatabase(start []byte) bool { return sqlitefile.IsDatabase(start) }

// JournalSuffixes make the names of the files in which SQLite keeps transactions beside a database.
func JournalSuffixes() []string { return []string{"-journal", "-wal"} }

// SmallestPage divides the size of every database.
const SmallestPage = 512

// IndexSuffix makes the name of the index of a -wal, which holds no data.
const IndexSuffix = "-shm"

// DatabaseOf returns the name of the database whose journal or index a file would be.
func DatabaseOf(name string) (database string, ok bool) {
	if at := strings.LastIndexByte(name, '-'); at > 0 {
		suffix := name[at:]
		return name[:at], suffix == "-wal" || suffix == "-journal" || suffix == IndexSuffix
	}
	return "", false
}
