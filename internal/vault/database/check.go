package database

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/ncruces/go-sqlite3"
)

// ErrDamaged says that SQLite has found a fault in a database.
var ErrDamaged = errors.New("the database is damaged")

// Check runs SQLite's integrity check on a private copy, which it may change. An error other than ErrDamaged says that
// the database could not be checked.
func Check(ctx context.Context, path string) (err error) {
	defer catch(&err)
	c, err := sqlite3.OpenFlags(path, sqlite3.OPEN_READWRITE)
	if err == nil {
		defer c.Close()
		c.SetInterrupt(ctx)
		if err = check(c, "integrity_check"); errors.Is(err, sqlite3.ERROR) {
			err = check(c, "quick_check") // an index needs a collation or a function of the database's own program
		}
	}
	if errors.Is(err, sqlite3.CORRUPT) || errors.Is(err, sqlite3.NOTADB) {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return err
}

func check(c *sqlite3.Conn, pragma string) error {
	if err := c.Exec("PRAGMA ignore_check_constraints=on"); err != nil {
		return err
	}
	stmt, _, err := c.Prepare("PRAGMA " + pragma + "(1)")
	if err != nil {
		return err
	}
	defer stmt.Close()
	if stmt.Step() && stmt.ColumnText(0) != "ok" {
		return fmt.Errorf("%w: %.200s", ErrDamaged, strings.Join(strings.Fields(strings.TrimPrefix(stmt.ColumnText(0), "*** in database main ***")), " "))
	}
	return stmt.Err()
}
