package local

import (
	"errors"
	"fmt"
	"path/filepath"

	"holdfast/internal/system/atomicfile"
)

// RecoveredName is the name of a vault that was recovered without a kit, until its own name is known. Scripts go on
// using it, so it stays a second name of that vault.
const RecoveredName = "recovered"

func (h Home) secondNameFile() string { return filepath.Join(h.vaults(), "."+RecoveredName) }

// NameRecovered gives the vault RecoveredName its own name. It returns ErrExists if that could mean another vault here.
func (h Home) NameRecovered(name string) error {
	if err := CheckName(name); err != nil {
		return err
	}
	if _, err := h.Find(name); !errors.Is(err, ErrNoVault) || h.Taken(name) {
		return fmt.Errorf("%w: %s", ErrExists, name)
	}
	if err := atomicfile.WriteOwned(h.secondNameFile(), []byte(name), 0o600); err != nil {
		return err
	}
	return h.Rename(RecoveredName, name)
}

// renamedRecovery returns the name that NameRecovered has given last; empty if there is none.
func (h Home) renamedRecovery() string {
	const longestName = 64
	name, _ := ReadLimited(h.secondNameFile(), longestName) // without it, the vault only has its own name
	return string(name)
}
