package destination

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
	"holdfast/offsite/remote"
	"holdfast/vault/local"
)

// ErrUnknown says that a vault has no such destination.
var ErrUnknown = errors.New("no such off-site copy")

// The files of a destination are named by its ID and one of these.
const (
	recordSuffix    = ".json"
	keySuffix       = ".key"
	inventorySuffix = ".objects"
	lockSuffix      = ".lock"
	wantedSuffix    = ".wanted"
)

const (
	recordVersion = 1
	recordLimit   = 1 << 20
)

// Book is the destinations of one vault on this machine. They belong to the vault's name, as its jobs do, so
// they follow a move to a new vault. Reading needs no lock; a writer holds the destination's Turn.
type Book struct {
	dir     string
	vault   ident.CID
	created time.Time // of the vault
}

// Dir returns the folder with the destinations of all vaults of a home, and with their keys.
func Dir(h local.Home) string { return filepath.Join(h.Dir, "offsite") }

// Open returns the destinations of a profile's vault. It touches no file.
func Open(h local.Home, p local.Profile) Book {
	b := Book{dir: filepath.Join(Dir(h), p.Name), vault: p.Vault}
	if chain, err := ledger.NewChain(p.Charter); err == nil {
		b.created = ledger.Time(chain.First().Created)
	}
	return b
}

// Any reports whether the vault of a name has a destination, or is to get one. It is cheap.
func Any(h local.Home, name string) bool {
	b := Book{dir: filepath.Join(Dir(h), name)}
	ids, err := b.ids()
	_, unasked := os.Stat(b.path(askedFile, ""))
	return len(ids) > 0 || err != nil || unasked == nil
}

func (b Book) path(id, suffix string) string { return filepath.Join(b.dir, id+suffix) }

func (b Book) ids() (ids []string, _ error) {
	files, err := os.ReadDir(b.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("list the off-site copies: %w", err)
	}
	for _, f := range files {
		if id, ok := strings.CutSuffix(f.Name(), recordSuffix); ok {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

// List returns the destinations, oldest first. If some cannot be read, it returns the others with the error,
// which needs a person: those copies are not kept up.
func (b Book) List() (all []Record, errs error) {
	ids, errs := b.ids()
	for _, id := range ids {
		switch r, err := b.Load(id); {
		case err == nil:
			all = append(all, r)
		case !errors.Is(err, ErrUnknown):
			errs = errors.Join(errs, err)
		}
	}
	slices.SortFunc(all, func(a, b Record) int { return cmp.Or(a.Added.Compare(b.Added), cmp.Compare(a.ID, b.ID)) })
	return all, errs
}

type recordFile struct {
	V int `json:"v"`
	Record
}

// Load reads one destination.
func (b Book) Load(id string) (Record, error) {
	var file recordFile
	path := b.path(id, recordSuffix)
	p, err := local.ReadLimited(path, recordLimit)
	if errors.Is(err, fs.ErrNotExist) {
		return Record{}, ErrUnknown
	}
	if err != nil {
		return Record{}, err
	}
	if json.Unmarshal(p, &file) != nil || file.V != recordVersion || file.ID != id || file.Address == (remote.Address{}) {
		return Record{}, fmt.Errorf("%s is damaged, or of a later version; remove it, and add its off-site copy again", path)
	}
	return file.of(b.vault, b.created), nil
}

// Save writes a destination, and returns when it will survive a crash.
func (b Book) Save(r Record) error {
	p, err := json.MarshalIndent(recordFile{recordVersion, r.of(b.vault, b.created)}, "", "  ")
	if err != nil {
		return err
	}
	return b.write(r.ID, recordSuffix, append(p, '\n'))
}

func (b Book) write(id, suffix string, content []byte) error {
	path := b.path(id, suffix)
	if _, err := os.Lstat(path); err != nil { // a run saves its record often
		if err := atomicfile.MkdirAll(b.dir, 0o700); err != nil {
			return err
		}
	}
	return atomicfile.WriteOwned(path, content, 0o600)
}

// KeyFile returns the private file with the key of a bucket or of a friend's space.
func (b Book) KeyFile(id string) string { return b.path(id, keySuffix) }

// InventoryFile returns the file that lists the copy's objects. A run can rebuild it.
func (b Book) InventoryFile(id string) string { return b.path(id, inventorySuffix) }

// Credentials returns a destination's key, which is zero for a folder.
func (b Book) Credentials(r Record) (remote.Credentials, error) {
	if r.Address.IsFolder() {
		return remote.Credentials{}, nil
	}
	return remote.ReadCredentials(b.KeyFile(r.ID))
}

// SaveCredentials writes a destination's key, for its owner only.
func (b Book) SaveCredentials(id string, c remote.Credentials) error {
	return b.write(id, keySuffix, c.Text())
}

// Remove forgets a destination and destroys its key. The copy stays.
func (b Book) Remove(id string) error {
	for _, suffix := range []string{recordSuffix, inventorySuffix, wantedSuffix} {
		if err := linkguard.Remove(b.path(id, suffix)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return atomicfile.Destroy(b.KeyFile(id))
}
