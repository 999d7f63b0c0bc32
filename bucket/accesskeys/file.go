package accesskeys

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/lockfile"
	"holdfast/internal/system/owner"
	"holdfast/internal/typed"
)

const (
	maxFile   = 1 << 20
	lockRetry = 10 * time.Millisecond
)

// Why a file is not read or not changed.
var (
	ErrFile     = errors.New("the file is not valid")
	ErrFull     = errors.New("the file of access keys is full")
	ErrDangling = errors.New("the link leads to no file")
)

// TokenFile returns the file in a vault's folder that has the tokens of IPFS pinning clients. They are keys
// without rights, and only their being in another file keeps them from S3.
func TokenFile(vaultDir string) string { return filepath.Join(vaultDir, "ipfs-tokens.toml") }

// Load reads a file of keys. A missing file has none, but a link to one is ErrDangling.
func Load(path string) (*Set, error) { return load(path, typed.ReadFile) }

type fileReader func(path string, limit int64) ([]byte, error)

func load(path string, readFile fileReader) (*Set, error) {
	data, err := read(path, readFile, maxFile)
	if err != nil {
		return nil, err
	}
	return parse(path, data)
}

func read(path string, readFile fileReader, limit int64) ([]byte, error) {
	data, err := readFile(path, limit)
	if errors.Is(err, fs.ErrNotExist) {
		if target, failed := os.Readlink(path); failed == nil {
			err = fmt.Errorf("%s: %w: %s", path, ErrDangling, target)
		}
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read access keys: %w", err)
	}
	return data, nil
}

func parse(path string, data []byte) (*Set, error) {
	s, err := decode(data)
	if err != nil {
		return nil, fmt.Errorf("read access keys: %s: %w: %w", path, ErrFile, err)
	}
	return s, nil
}

// Add adds a key, and creates the file and its folder if needed. It refuses with ErrInvalid, ErrExists or ErrFull.
func Add(ctx context.Context, path string, k Key) error {
	return update(ctx, path, time.Now(), func(s *Set) ([]Key, error) { return append(s.All(), k), nil })
}

// Change changes the rights of the key with a name or an ID, and returns it. Its secret and its revocations stay.
// It refuses with ErrNotFound or ErrInvalid.
func Change(ctx context.Context, path, nameOrID string, change func(*Key)) (changed Key, err error) {
	err = update(ctx, path, time.Now(), func(s *Set) ([]Key, error) {
		k, err := s.Find(nameOrID)
		if err != nil {
			return nil, err
		}
		change(k) // the set is this call's own
		changed = *k
		return s.All(), nil
	})
	return changed, err
}

// Remove removes the key with a name or an ID, and returns it. The Book beside the file keeps the key refused, and
// keeps its revocations. It refuses with ErrNotFound.
func Remove(ctx context.Context, path, nameOrID string) (removed Key, err error) {
	err = update(ctx, path, time.Now(), func(s *Set) ([]Key, error) {
		k, err := s.Find(nameOrID)
		if err != nil {
			return nil, err
		}
		removed = *k
		// The record comes first: after a crash the key is then refused, and the command can be repeated.
		if err := Remember(ctx, bookBeside(path), RevocationsOf(*k).With(k.removal()), time.Now()); err != nil {
			return nil, err
		}
		return slices.DeleteFunc(s.All(), func(other Key) bool { return other.ID == k.ID }), nil
	})
	return removed, err
}

// update replaces the file in one step that survives a crash. It waits for other writers until ctx ends,
// and never replaces a file that it cannot read. It changes the target of a link, which another gateway may share.
func update(ctx context.Context, path string, now time.Time, change func(*Set) ([]Key, error)) error {
	switch target, err := linkguard.EvalSymlinks(path); {
	case err == nil:
		path = target
	case errors.Is(err, linkguard.ErrForeignLink):
		return fmt.Errorf("write access keys: %w", err)
	}
	lock, err := lockFor(ctx, path)
	if err != nil {
		return fmt.Errorf("lock access keys: %w", err)
	}
	defer lock.Close()
	s, err := load(path, typed.ReadToCopy)
	if err != nil {
		return err
	}
	keys, err := change(s)
	if err != nil {
		return err
	}
	for _, k := range keys {
		k.revoked.dropEnded(now)
	}
	if s, err = NewSet(keys...); err != nil {
		return err
	}
	data, err := encode(s)
	if err != nil {
		return fmt.Errorf("write access keys: %w", err)
	}
	return atomicfile.WriteOwned(path, data, 0o600)
}

func lockFor(ctx context.Context, path string) (*lockfile.Lock, error) {
	if err := owner.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, err
	}
	lock := lockfile.NewWith(path+".lock", owner.NoFollow, 0o600)
	if _, err := lock.TryLockContext(ctx, lockRetry); err != nil {
		return nil, err
	}
	if err := owner.Take(lock.Path()); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return lock, nil
}
