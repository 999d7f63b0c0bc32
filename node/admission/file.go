package admission

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/lockfile"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/node/nodeconfig"
)

// This file holds where the book is stored. Saved keys do not include it, and nothing in it expires.

const (
	fileName    = "admissions"
	fileVersion = 1
	fileLimit   = 2 << 20

	lockWait  = 10 * time.Second
	lockRetry = 20 * time.Millisecond
)

type stored struct {
	V uint64 `cbor:"v"`
	Book
}

// Read returns the book of the node in dir. A node without the file has admitted no server.
func Read(dir string) (Book, error) { return read(filepath.Join(dir, fileName)) }

func read(path string) (Book, error) {
	p, err := nodeconfig.ReadOptional(path, fileLimit)
	if err != nil || p == nil {
		return Book{}, err
	}
	var s stored
	if err := wire.DecodeVersion(p, fileVersion, &s); err != nil {
		return Book{}, fmt.Errorf("read %s: %w; remove the file, and admit the operators again", path, err)
	}
	return s.Book, nil
}

// Watch reads the book of a running node. A file that cannot be read admits no server, and stops no node.
func Watch(dir string, log *slog.Logger) *nodeconfig.Watched[Book] {
	w, err := nodeconfig.Watch(filepath.Join(dir, fileName), read, log)
	if err != nil {
		log.Error("the admissions cannot be read, so this node endorses no newcomer", "error", err)
	}
	return w
}

// Admit records a server in the place of its operator's earlier one, and ends that operator's expulsion.
func Admit(dir string, s ledger.Server, now time.Time) error {
	return change(dir, func(b Book) (Book, error) { return b.checkedWith(s, now) })
}

// AdmitAnew is Admit for a server whose admission may be outdated. The admission gets a new time.
func AdmitAnew(dir string, s ledger.Server, now time.Time) error {
	return change(dir, func(b Book) (Book, error) { return b.without(s.Operator).checkedWith(s, now) })
}

func (b Book) checkedWith(s ledger.Server, now time.Time) (Book, error) {
	if !s.Valid() {
		return b, fmt.Errorf("admit %q: %w", s.Name, ledger.ErrInvalid)
	}
	return b.With(s, now), nil
}

// Withdraw deletes an operator's admission. Charters that name its server stay as they are.
func Withdraw(dir string, operator ident.PublicKey) error {
	return change(dir, func(b Book) (Book, error) {
		if !slices.ContainsFunc(b.Admitted, func(a Admitted) bool { return a.Operator == operator }) {
			return b, ErrNotAdmitted
		}
		return b.without(operator), nil
	})
}

// Expel records that the operator has typed the removal of another.
func Expel(dir string, operator ident.PublicKey, now time.Time) error {
	return change(dir, func(b Book) (Book, error) { return b.Expelling(operator, now), nil })
}

// CancelExpulsion takes Expel back.
func CancelExpulsion(dir string, operator ident.PublicKey) error {
	return change(dir, func(b Book) (Book, error) { return b.pardoning(operator), nil })
}

// change edits the book under a lock, since commands and the node both write it. It is flushed on return.
func change(dir string, edit func(Book) (Book, error)) error {
	if _, err := nodeconfig.ReadConfig(dir); err != nil {
		return err
	}
	path := filepath.Join(dir, fileName)
	ctx, cancel := context.WithTimeout(context.Background(), lockWait)
	defer cancel()
	lock := lockfile.New(path + ".lock")
	defer lock.Close()
	if _, err := lock.TryLockContext(ctx, lockRetry); err != nil {
		return fmt.Errorf("lock %s: %w", path, err)
	}
	b, err := read(path)
	if err != nil {
		return err
	}
	if b, err = edit(b); err != nil {
		return err
	}
	p, err := wire.Encode(stored{V: fileVersion, Book: b})
	if err != nil {
		return err
	}
	if len(p) >= fileLimit {
		return fmt.Errorf("save %s: %w", path, ledger.ErrTooLarge)
	}
	return atomicfile.WriteOwned(path, p, 0o600)
}
