package accesskeys

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/typed"
)

// MaxBook is the size of the largest Book in a file, in bytes.
const MaxBook = 64 << 20

// ErrBook says that the file of a Book is damaged.
var ErrBook = errors.New("the list of removed and revoked keys is damaged")

// BookFile returns the file in a vault's folder that has this machine's Book, for both access keys and tokens.
// It is not part of their files, because those are copied over each other, and their readers may refuse new fields.
func BookFile(vaultDir string) string { return filepath.Join(vaultDir, "revoked-keys") }

func bookBeside(keyFile string) string { return BookFile(filepath.Dir(keyFile)) }

// LoadBook reads a file. A missing one is empty.
func LoadBook(file string) (Book, error) { return loadBook(file, typed.ReadFile) }

func loadBook(file string, readFile fileReader) (Book, error) {
	data, err := read(file, readFile, MaxBook)
	if err != nil {
		return Book{}, err
	}
	b, err := ParseBook(data)
	if err != nil {
		return Book{}, fmt.Errorf("%s: %w: %w", file, ErrBook, err)
	}
	return b, nil
}

// Remember adds records to a file, in one step that survives a crash. It writes nothing if the file has them.
func Remember(ctx context.Context, file string, records Book, now time.Time) error {
	if records = records.At(now); records.IsEmpty() {
		return nil
	}
	lock, err := lockFor(ctx, file)
	if err != nil {
		return fmt.Errorf("lock %s: %w", file, err)
	}
	defer lock.Close()
	known, err := loadBook(file, typed.ReadToCopy)
	if err != nil || records.Without(known).IsEmpty() {
		return err
	}
	text := known.At(now).With(records).Text()
	if len(text) > MaxBook {
		return fmt.Errorf("%s is full: it may have %d MiB", file, MaxBook>>20)
	}
	return atomicfile.WriteOwned(file, text, 0o600)
}

// Readd is Add for a key that may have been removed, as far as the Book beside the file knows. It lifts those removals,
// and reports whether there were any. The file may still have such a key under the same name, which then gets the rights of k.
func Readd(ctx context.Context, path string, k Key) (lifted bool, err error) {
	b, err := LoadBook(bookBeside(path))
	if err != nil {
		return false, err
	}
	tags := b.openRemovals(k)
	if len(tags) == 0 {
		return false, Add(ctx, path, k)
	}
	if err := replaceRefused(ctx, path, k); err != nil {
		return false, err
	}
	err = Remember(ctx, bookBeside(path), k.records(liftedKind, tags...), time.Now())
	return err == nil, err
}

// replaceRefused does not write a file that is right already, since another program may manage it.
func replaceRefused(ctx context.Context, path string, k Key) error {
	s, err := Load(path)
	if err != nil {
		return err
	}
	old, found := s.ByName(k.Name)
	if !found || !old.isSame(k) {
		return Add(ctx, path, k)
	}
	hasSameFlags := old.CreateBuckets == k.CreateBuckets && old.NoDerivedLocks == k.NoDerivedLocks
	if hasSameFlags && slices.Equal(old.Rights, k.Rights) {
		return nil
	}
	_, err = Change(ctx, path, k.ID, func(stored *Key) {
		k.revoked = stored.revoked
		*stored = k
	})
	return err
}

// HasRemoved reports whether a key is refused, because it was removed.
func (b Book) HasRemoved(k Key) bool { return len(b.openRemovals(k)) > 0 }
