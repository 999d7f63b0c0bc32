package guardian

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

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/typed"
)

// What can be wrong when a store is asked for a vault or a key.
var (
	ErrNotGuarded  = errors.New("no such guarded vault")
	ErrManyGuarded = errors.New("several vaults are guarded on this machine")
	ErrNoKey       = errors.New("this machine has no guardian's key")
	ErrManyKeys    = errors.New("several guardians use this machine")
	ErrNameTaken   = errors.New("another guarded vault has that name")
)

const (
	recordLimit = 64 << 10
	storedAddrs = 16
	recordExt   = ".json"
	placeExt    = ".place"
)

// Store is the vaults that a guardian guards on this machine. It notes where her key files are, and copies none.
// Each vault has a record, and a file of addresses that every visit may replace.
type Store struct{ dir string }

// StoreIn returns the store in holdfast's home folder.
func StoreIn(home string) Store { return Store{filepath.Join(home, "guardian")} }

// KeyPath is where a key belongs that has no other place. It is the default key if it exists.
func (s Store) KeyPath() string { return filepath.Join(s.dir, "guardian.key") }

// Guarded is a vault in a store.
type Guarded struct {
	Place
	Name string   // the guardian's own name for it
	Keys []string // absolute paths of key files; several if guardians share the machine
}

type record struct {
	Name string   `json:"name"`
	Keys []string `json:"keys"`
}

// Add notes a vault with a key file, or renews what is noted. Without a name it keeps the earlier one, or
// takes one from the ID.
func (s Store) Add(name, keyFile string, p Place) (Guarded, error) {
	keyFile, err := filepath.Abs(keyFile)
	if err != nil {
		return Guarded{}, err
	}
	g, _ := s.read(p.Vault) // a damaged record is replaced
	g.Name = cmp.Or(name, g.Name, "vault-"+p.Vault.Hex()[:8])
	if err := checkName(g.Name); err != nil {
		return Guarded{}, err
	}
	if _, isID := idIn(g.Name); isID {
		return Guarded{}, fmt.Errorf("%w: %s is an ID", ErrName, g.Name)
	}
	if other, err := s.Find(g.Name); err == nil && other.Vault != p.Vault {
		return Guarded{}, fmt.Errorf("%w: %s", ErrNameTaken, g.Name)
	}
	key, err := ReadKey(keyFile)
	if err != nil {
		return Guarded{}, err
	}
	g.Keys = append(slices.DeleteFunc(g.Keys, func(path string) bool { // a key that was moved or copied counts once
		old, err := ReadKey(path)
		return errors.Is(err, fs.ErrNotExist) || err == nil && old.Public() == key.Public()
	}), keyFile)
	text, err := json.Marshal(record{g.Name, g.Keys})
	if err == nil {
		err = atomicfile.MkdirAll(s.dir, 0o700)
	}
	if err == nil {
		err = s.Refresh(p)
	}
	if err == nil {
		err = atomicfile.WriteFile(s.path(p.Vault, recordExt), text, 0o600)
	}
	if err != nil {
		return Guarded{}, fmt.Errorf("note guarded vault: %w", err)
	}
	return s.read(p.Vault)
}

// Refresh saves a vault's current addresses. Earlier ones of other nodes stay behind them, since those may only be down.
func (s Store) Refresh(p Place) error {
	old := s.place(p.Vault)
	node := func(addr string) string { return addr[strings.LastIndex(addr, "/")+1:] }
	all := slices.Clone(p.Bootstrap)
	for _, addr := range old.Bootstrap {
		if !slices.ContainsFunc(p.Bootstrap, func(fresh string) bool { return node(fresh) == node(addr) }) {
			all = append(all, addr)
		}
	}
	p.Bootstrap = all[:min(len(all), storedAddrs)]
	if p.Network == old.Network && slices.Equal(slices.Sorted(slices.Values(p.Bootstrap)), slices.Sorted(slices.Values(old.Bootstrap))) {
		return nil
	}
	return atomicfile.WriteFile(s.path(p.Vault, placeExt), []byte(p.Text()), 0o600)
}

// List returns the vaults by name. With an error about damaged records it still returns the others.
func (s Store) List() (all []Guarded, damaged error) {
	files, err := os.ReadDir(s.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("list guarded vaults: %w", err)
	}
	for _, f := range files {
		id, isRecord := strings.CutSuffix(f.Name(), recordExt)
		vault, err := ident.ParseCID(id)
		if !isRecord || err != nil {
			continue
		}
		g, err := s.read(vault)
		if damaged = errors.Join(damaged, err); err == nil {
			all = append(all, g)
		}
	}
	slices.SortFunc(all, func(a, b Guarded) int { return cmp.Compare(a.Name, b.Name) })
	return all, damaged
}

// idIn reads an ID in any case.
func idIn(ref string) (ident.CID, bool) {
	id, err := ident.ParseCID(strings.ToLower(typed.Plain(ref)))
	return id, err == nil
}

// Find returns the vault with a name or an ID, or for an empty ref the only one. An ID matches no name.
func (s Store) Find(ref string) (Guarded, error) {
	all, damaged := s.List()
	ref = typed.Plain(ref)
	id, isID := idIn(ref)
	var names []string
	for _, g := range all {
		if isID && g.Vault == id || !isID && strings.EqualFold(g.Name, ref) || ref == "" && len(all) == 1 && damaged == nil {
			return g, nil
		}
		names = append(names, g.Name)
	}
	if ref == "" && len(all) > 1 {
		return Guarded{}, fmt.Errorf("%w: %s", ErrManyGuarded, strings.Join(names, ", "))
	}
	return Guarded{}, cmp.Or(damaged, ErrNotGuarded)
}

// KeyFor returns the key file that signs in a vault: the one noted for it, or else the default key. That is
// the one at KeyPath, or the one that all vaults share.
func (s Store) KeyFor(vault ident.CID) (string, error) {
	g, _ := s.read(vault)
	if _, err := os.Stat(s.KeyPath()); err == nil && len(g.Keys) == 0 {
		return s.KeyPath(), nil
	}
	keys := g.Keys
	if len(keys) == 0 {
		all, _ := s.List()
		for _, other := range all {
			keys = append(keys, other.Keys...)
		}
	}
	switch keys = slices.Compact(slices.Sorted(slices.Values(keys))); len(keys) {
	case 0:
		return "", ErrNoKey
	case 1:
		return keys[0], nil
	}
	return "", ErrManyKeys
}

// AddressesAfter returns some addresses, followed by the stored ones that are not among them.
func (g Guarded) AddressesAfter(first []string) []string {
	return slices.Concat(first, slices.DeleteFunc(slices.Clone(g.Bootstrap), func(a string) bool { return slices.Contains(first, a) }))
}

func (s Store) path(vault ident.CID, ext string) string {
	return filepath.Join(s.dir, vault.String()+ext)
}

func (s Store) read(vault ident.CID) (Guarded, error) {
	path := s.path(vault, recordExt)
	var r record
	text, err := typed.ReadFile(path, recordLimit)
	if err == nil {
		err = json.Unmarshal(text, &r)
	}
	if err = cmp.Or(err, checkName(r.Name)); err != nil {
		return Guarded{}, fmt.Errorf("read guarded vault %s: %w", path, err)
	}
	return Guarded{s.place(vault), r.Name, r.Keys}, nil
}

// place returns the stored addresses of a vault; none if their file is missing or damaged.
func (s Store) place(vault ident.CID) Place {
	text, _ := typed.ReadFile(s.path(vault, placeExt), recordLimit)
	if places := Places(text); len(places) == 1 && places[0].Vault == vault {
		return places[0]
	}
	return Place{Vault: vault}
}
