package local

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/vault/local/statefile"
)

// ErrMoved says that a vault's name has passed to another vault since a command opened it.
var ErrMoved = errors.New("the vault was moved while this command ran; start the command again")

// IsAside reports whether a vault is used only where it is named.
func (h Home) IsAside(name string) bool {
	_, err := os.Lstat(statefile.Aside.In(h.VaultDir(name)).Path)
	return err == nil
}

// SetAside makes a vault one that is used only where it is named, or an ordinary one again.
func (h Home) SetAside(name string, aside bool) error {
	file := statefile.Aside.In(h.VaultDir(name))
	if aside {
		return file.Save(nil)
	}
	if err := linkguard.Remove(file.Path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return atomicfile.SyncDir(h.VaultDir(name))
}

// Rename gives a vault a name that is free, and returns when that will survive a crash.
func (h Home) Rename(from, to string) error {
	if _, err := h.FreeName(to); err != nil {
		return err
	}
	if err := linkguard.Rename(h.VaultDir(from), h.VaultDir(to)); err != nil {
		return err
	}
	return atomicfile.SyncDir(h.vaults())
}

// CheckCurrent returns ErrMoved if the name of a profile that was loaded earlier now belongs to another vault.
func (h Home) CheckCurrent(p Profile) error {
	if now, err := h.Reload(p.Name, p); !p.Transient && err == nil && now.Vault != p.Vault {
		return fmt.Errorf("vault %s: %w", p.Name, ErrMoved)
	}
	return nil
}
