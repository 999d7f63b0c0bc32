package local

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strings"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/lazy"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/typed"
)

// Home is where a machine keeps its profiles and its cache. The cache can be
// deleted at any time; the profiles hold secrets and must not be lost.
type Home struct {
	Dir   string // HOLDFAST_HOME
	Cache string // HOLDFAST_CACHE
}

// What can be wrong when a vault is named.
var (
	ErrNoVault   = errkind.New(errkind.NoVault, "no such vault")
	ErrAmbiguous = errkind.New(errkind.Invalid, "several vaults on this machine")
	ErrExists    = errkind.New(errkind.Invalid, "a vault of that name is already on this machine")
	ErrBusy      = errkind.New(errkind.Busy, "another holdfast is writing to this vault on this machine")
	ErrName      = errkind.New(errkind.Invalid, "not a name for a vault: use 1 to 64 letters, digits, dots, dashes and underscores")
)

var validName = lazy.Regexp(`^[A-Za-z0-9_][A-Za-z0-9._-]{0,63}$`)

// CheckName says whether a vault may be called name on this machine.
func CheckName(name string) error {
	if !validName().MatchString(name) {
		return fmt.Errorf("%w (%q)", ErrName, name)
	}
	return nil
}

func (h Home) vaults() string              { return filepath.Join(h.Dir, "vaults") }
func (h Home) VaultDir(name string) string { return filepath.Join(h.vaults(), name) }
func (h Home) CacheDir(vault ident.CID) string {
	return filepath.Join(h.Cache, vault.Hex())
}

// Names lists the vaults that this machine knows, sorted.
func (h Home) Names() ([]string, error) {
	entries, err := os.ReadDir(h.vaults())
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("list vaults: %w", err)
	}
	var names []string
	for _, e := range entries {
		if e.IsDir() && validName().MatchString(e.Name()) && h.Taken(e.Name()) {
			names = append(names, e.Name())
		}
	}
	sort.Strings(names)
	return names, nil
}

// KeyDirs lists the folders that hold this machine's keys. One whose profile is missing or damaged
// holds none: an interrupted restore may have left it so.
func (h Home) KeyDirs() (dirs []string) {
	if pending, _ := os.ReadDir(h.pendingDir()); len(pending) > 0 {
		dirs = append(dirs, h.pendingDir())
	}
	names, _ := h.Names() // a folder that cannot be listed hides them from every other command too
	for _, name := range names {
		if _, err := h.Load(name); !errors.Is(err, ErrNoVault) && !errors.Is(err, ErrProfile) {
			dirs = append(dirs, h.VaultDir(name))
		}
	}
	return dirs
}

// HasOwner reports whether a key owns one of this machine's vaults that can be read.
func (h Home) HasOwner(owner ident.PublicKey) bool {
	names, _ := h.Names()
	for _, name := range names {
		p, err := h.Load(name)
		if err != nil {
			continue
		}
		if c, err := p.FirstCharter(); err == nil && c.Owner == owner {
			return true
		}
	}
	return false
}

// Find turns what a person gave for a vault into its name on this machine: the
// name, the beginning of the ID, or nothing where only one vault is not set aside.
func (h Home) Find(ref string) (string, error) {
	names, err := h.Names()
	if err != nil {
		return "", err
	}
	if ref = typed.Plain(ref); ref == "" {
		if inUse := slices.DeleteFunc(slices.Clone(names), h.IsAside); len(inUse) == 1 {
			return inUse[0], nil
		}
		switch len(names) {
		case 0:
			return "", ErrNoVault
		case 1:
			return names[0], nil
		}
		return "", fmt.Errorf("%w: %s", ErrAmbiguous, strings.Join(names, ", "))
	}
	var found []string
	for _, n := range names {
		if n == ref {
			return n, nil
		}
		p, err := h.Load(n)
		if strings.EqualFold(n, ref) || err == nil && begins(p.Vault, ref) {
			found = append(found, n)
		}
	}
	if len(found) == 0 && ref == RecoveredName && slices.Contains(names, h.renamedRecovery()) {
		return h.renamedRecovery(), nil
	}
	switch len(found) {
	case 0:
		return "", fmt.Errorf("%w: %s", ErrNoVault, ref)
	case 1:
		return found[0], nil
	}
	return "", fmt.Errorf("%w begin with %s: %s", ErrAmbiguous, ref, strings.Join(found, ", "))
}

// commonPrefix is how many characters the text forms of all vault IDs share. They name no vault.
const commonPrefix = 7

func begins(id ident.CID, ref string) bool {
	return strings.HasPrefix(id.Hex(), ref) || len(ref) > commonPrefix && strings.HasPrefix(id.String(), ref)
}

// Reserve makes the folder of a new vault; it fails if the name is taken.
func (h Home) Reserve(name string) error {
	if err := CheckName(name); err != nil {
		return err
	}
	if err := atomicfile.MkdirAll(h.vaults(), 0o700); err != nil {
		return fmt.Errorf("make profile folder: %w", err)
	}
	err := linkguard.Mkdir(h.VaultDir(name), 0o700)
	if errors.Is(err, os.ErrExist) {
		return fmt.Errorf("%w: %s", ErrExists, name)
	}
	if err != nil {
		return fmt.Errorf("make profile folder: %w", err)
	}
	return atomicfile.SyncDir(h.vaults())
}
