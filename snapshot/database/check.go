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

// ErrDoubtful says that a database's pages are sound, and that an index differs from what this SQLite computes. A sound
// database has that if its program defines a function of its own, or has another release of SQLite.
var ErrDoubtful = errors.New("an index does not match its table here")

var errEncrypted = errors.New("SQLite cannot read it; it seems to be encrypted")

// Check runs SQLite's integrity check on a private copy, which it may change. An error other than ErrDamaged and
// ErrDoubtful says that the database could not be checked.
func Check(ctx context.Context, path string) error {
	err := checkWith(ctx, path, "integrity_check")
	needsItsProgram := errors.Is(err, sqlite3.ERROR) // for a collation or a function of an index
	found, isDamaged := errors.AsType[damage](err)
	if !needsItsProgram && !isDamaged {
		return err
	}
	if quick := checkWith(ctx, path, "quick_check"); quick != nil || needsItsProgram {
		return quick
	}
	return fmt.Errorf("%w (%s)", ErrDoubtful, found.finding.Error())
}

// damage is ErrDamaged with what SQLite has found.
type damage struct{ finding error }

func (d damage) Error() string { return ErrDamaged.Error() + ": " + d.finding.Error() }

func (d damage) Unwrap() []error { return []error{ErrDamaged, d.finding} }

// unreadable explains an error of reading a database's schema.
func unreadable(path string, err error) error {
	ofContent := errors.Is(err, sqlite3.CORRUPT) || errors.Is(err, sqlite3.NOTADB) || errors.Is(err, sqlite3.ERROR)
	if header, _, _ := startOf(path); ofContent && header.SuggestsCipher() {
		return errEncrypted
	}
	return err
}

func checkWith(ctx context.Context, path, pragma string) (err error) {
	defer catch(&err)
	c, err := openPrivate(path)
	if err == nil {
		defer c.Close()
		c.SetInterrupt(ctx)
		err = c.Exec(readSchema)
	}
	if err = unreadable(path, err); err == nil {
		err = check(c, pragma)
	}
	if errors.Is(err, sqlite3.CORRUPT) || errors.Is(err, sqlite3.NOTADB) {
		return damage{err}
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
		words := strings.Fields(strings.TrimPrefix(stmt.ColumnText(0), "*** in database main ***"))
		return damage{fmt.Errorf("%.200s", strings.Join(words, " "))}
	}
	return stmt.Err()
}
