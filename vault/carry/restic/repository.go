package restic

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/klauspost/compress/zstd"
)

var (
	// ErrNoRepository says that a folder lacks the config or the keys of a repository.
	ErrNoRepository = errors.New("not a restic repository")
	// ErrPassword says that no key of the repository opens with the password.
	ErrPassword = errors.New("wrong password")
	// ErrDamaged says that something is missing, malformed, or fails its MAC or hash.
	ErrDamaged = errors.New("damaged")
	// ErrUnsupported says that something has an unknown version, or exceeds a limit.
	ErrUnsupported = errors.New("not supported")
)

const (
	maxKeys      = 64        // that are tried
	maxSmallFile = 64 << 10  // a key, or the config
	maxDocument  = 512 << 20 // an index, a snapshot or a folder's listing, compressed or not
	maxDataBlob  = 16 << 20  // restic cuts files into at most 8 MiB
)

// Repository is an unlocked repository. It has to be closed.
type Repository struct {
	dir     string
	version int
	key     key
	zstd    *zstd.Decoder
	index   *index // nil before loadIndex
	packs   openPacks
}

// Open unlocks the repository in dir. It calls password only if there is one. A hint that is not
// empty is the beginning of the ID of the key to try first.
func Open(ctx context.Context, dir, hint string, password func() (string, error)) (*Repository, error) {
	r := &Repository{dir: dir}
	if err := r.open(ctx, hint, password); err != nil {
		return nil, fmt.Errorf("open %s: %w", dir, err)
	}
	return r, nil
}

func (r *Repository) open(ctx context.Context, hint string, password func() (string, error)) error {
	config, err := r.readFile("config", maxSmallFile)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: it has no file named config", ErrNoRepository)
	}
	if err != nil {
		return err
	}
	keys, err := r.list("keys")
	if err != nil {
		return err
	}
	if len(keys) == 0 {
		return fmt.Errorf("%w: it has no keys", ErrNoRepository)
	}
	if i := slices.IndexFunc(keys, func(id ID) bool { return strings.HasPrefix(id.String(), hint) }); i > 0 {
		keys[0], keys[i] = keys[i], keys[0]
	}
	secret, err := password()
	if err != nil {
		return err
	}
	if err := r.unlock(ctx, keys, secret); err != nil {
		return err
	}
	if err := r.readConfig(config); err != nil {
		return fmt.Errorf("config: %w", err)
	}
	r.zstd, err = zstd.NewReader(nil, zstd.WithDecoderMaxMemory(maxDocument))
	return err
}

func (r *Repository) unlock(ctx context.Context, keys []ID, password string) error {
	var failed []error
	for i, id := range keys {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if i == maxKeys {
			return fmt.Errorf("%w for the first %d of %d keys", ErrPassword, maxKeys, len(keys))
		}
		p, err := r.readNamed("keys", id, maxSmallFile)
		if err == nil {
			r.key, err = masterKey(p, password)
		}
		if err == nil {
			return nil
		}
		failed = append(failed, fmt.Errorf("key %s: %w", id.Short(), err))
	}
	return errors.Join(failed...)
}

func (r *Repository) readConfig(sealed []byte) error {
	plain, err := r.key.open(sealed)
	if err != nil {
		return err
	}
	var config struct{ Version int }
	if err := decode(plain, &config); err != nil {
		return err
	}
	if r.version = config.Version; r.version != 1 && r.version != 2 {
		return fmt.Errorf("%w: repository version %d", ErrUnsupported, r.version)
	}
	return nil
}

// Close frees the repository's buffers and files.
func (r *Repository) Close() {
	r.zstd.Close()
	r.packs.closeAll()
}

// list returns the files of a folder that are named by an ID. Copies from object stores lack empty folders.
func (r *Repository) list(folder string) (ids []ID, err error) {
	entries, err := os.ReadDir(filepath.Join(r.dir, folder))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		var id ID
		if id.UnmarshalText([]byte(e.Name())) == nil {
			ids = append(ids, id)
		}
	}
	return ids, err
}

// openFile returns a file and its size. It refuses pipes and devices, which could block for ever.
func (r *Repository) openFile(name string) (*os.File, int64, error) {
	path := filepath.Join(r.dir, name)
	info, err := os.Stat(path)
	if err != nil {
		return nil, 0, err
	}
	if !info.Mode().IsRegular() {
		return nil, 0, fmt.Errorf("%w: %s is not a regular file", ErrDamaged, name)
	}
	f, err := os.Open(path)
	return f, info.Size(), err
}

func (r *Repository) readFile(name string, limit int64) ([]byte, error) {
	f, size, err := r.openFile(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if size > limit {
		return nil, fmt.Errorf("%w: %s has %d bytes", ErrUnsupported, name, size)
	}
	p := make([]byte, size)
	_, err = io.ReadFull(f, p)
	return p, err
}

// readNamed reads a file and compares it with its name.
func (r *Repository) readNamed(folder string, id ID, limit int64) ([]byte, error) {
	p, err := r.readFile(filepath.Join(folder, id.String()), limit)
	if err != nil {
		return nil, err
	}
	return p, id.check(p)
}

// readDocument decodes an index or a snapshot.
func (r *Repository) readDocument(folder string, id ID, into any) error {
	const compressed = 2 // the first byte, in version 2
	p, err := r.readNamed(folder, id, maxDocument)
	if err == nil {
		p, err = r.key.open(p)
	}
	if err == nil && r.version == 2 && len(p) > 0 && p[0] == compressed {
		p, err = r.expand(p[1:], 0)
	}
	if err != nil {
		return err
	}
	return decode(p, into)
}

func (r *Repository) expand(p []byte, expected uint32) ([]byte, error) {
	p, err := r.zstd.DecodeAll(p, make([]byte, 0, expected))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return p, nil
}

func decode(p []byte, into any) error {
	if err := json.Unmarshal(p, into); err != nil {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return nil
}
