package follow

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/p2p/network/pass"
	"holdfast/vault/local"
)

// The operators that could not take data when a vault was made are recorded, and not those that the owner refused.
// So a lost record never makes --yes accept an operator that was refused.

const missedLimit = 1 << 20

func missedFile(home string, vault ident.CID) string {
	return filepath.Join(home, pass.Folder, "missed-"+vault.Hex())
}

// SaveMissed records the operators that a new vault lacks only because they could not take data.
// It does nothing on a machine outside of a closed network.
func SaveMissed(home string, vault ident.CID, operators []ident.PublicKey) error {
	if len(operators) == 0 {
		return nil
	}
	var text strings.Builder
	for _, key := range operators {
		text.WriteString(key.String() + "\n")
	}
	if err := atomicfile.WriteFile(missedFile(home, vault), []byte(text.String()), 0o600); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("the operators that were left out count as declined, since they could not be recorded: %w", err)
	}
	return nil
}

// missed returns as much of that record as can be read.
func missed(home string, vault ident.CID) (all []ident.PublicKey) {
	data, _ := local.ReadLimited(missedFile(home, vault), missedLimit)
	for word := range strings.FieldsSeq(string(data)) {
		if key, err := ident.ParsePublicKey(word); err == nil {
			all = append(all, key)
		}
	}
	return all
}
