package charters

import (
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/vault/local/statefile"
)

func (chg *Changer) declinedFile() statefile.File {
	return statefile.Declined.In(chg.Home.VaultDir(chg.Profile.Name))
}

// Declined returns the operators for which the owner has refused a change on this machine.
func (chg *Changer) Declined() (all []ident.PublicKey, err error) {
	file := chg.declinedFile()
	data, _, err := file.Load()
	if err != nil {
		return nil, fmt.Errorf("read the declined operators: %w", err)
	}
	for word := range strings.FieldsSeq(string(data)) {
		key, err := ident.ParsePublicKey(word)
		if err != nil {
			return nil, fmt.Errorf("%s is damaged; remove it, and decline the operators again: %w", file.Path, err)
		}
		all = append(all, key)
	}
	return all, nil
}

// SetDeclined replaces what Declined returns.
func (chg *Changer) SetDeclined(all []ident.PublicKey) error {
	var text strings.Builder
	for _, key := range slices.Compact(slices.SortedFunc(slices.Values(all), ident.PublicKey.Compare)) {
		text.WriteString(key.String() + "\n")
	}
	if err := chg.declinedFile().Save([]byte(text.String())); err != nil {
		return fmt.Errorf("save the declined operators: %w", err)
	}
	return nil
}
