//go:build slow

package inspectcmd_test

import (
	"os"
	"path/filepath"

	"github.com/ncruces/go-sqlite3"
)

// openTill makes a database that stays in use, with all of its 500 sales still in the write-ahead log.
func (s *story) openTill(path string) (end func()) {
	s.must(os.MkdirAll(filepath.Dir(path), 0o700))
	db, err := sqlite3.OpenFlags(path, sqlite3.OPEN_READWRITE|sqlite3.OPEN_CREATE)
	s.must(err)
	s.must(db.Exec(`PRAGMA journal_mode=wal; PRAGMA wal_autocheckpoint=0; CREATE TABLE sales(receipt);
WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i < 500) INSERT INTO sales SELECT randomblob(200) FROM n`))
	return func() { s.must(db.Close()) }
}

// checkTill opens the database file alone, without anything that lies beside it.
func (s *story) checkTill(path string) {
	data, err := os.ReadFile(path)
	s.must(err)
	alone := filepath.Join(s.dir, "alone.db")
	s.write(alone, data)
	db, err := sqlite3.Open(alone)
	s.must(err)
	defer db.Close()
	row, _, err := db.Prepare("SELECT count(*), (SELECT * FROM pragma_integrity_check) FROM sales")
	s.must(err)
	defer row.Close()
	if !row.Step() || row.ColumnInt(0) != 500 || row.ColumnText(1) != "ok" {
		s.Errorf("the till has %d sales, and its check says %q: %v", row.ColumnInt(0), row.ColumnText(1), row.Err())
	}
}
