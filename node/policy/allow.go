package policy

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/BurntSushi/toml"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/tomlfile"
	"holdfast/internal/typed"
	"holdfast/node/book"
	"holdfast/node/nodeconfig"
)

// This file holds the one rule of which vaults a node takes shards of, and how many
// bytes: what the operator has written for this node, else what he has granted on all
// of his, else what node.toml says of every vault.

// ErrAllow says that allow.toml cannot be used.
var ErrAllow = errkind.New(errkind.Config, "allow.toml cannot be used")

const (
	allowName  = "allow.toml"
	allowLimit = 4 << 20
	allowHead  = "# vaults that this node takes; written by: holdfast node allow\n"
)

// Allowance is what a node gives to one vault.
type Allowance struct {
	Vault ident.CID
	Quota int64     // bytes, 0 for no limit
	Until time.Time // from then on nothing new is taken; zero for no end
}

// allowances are those of one node, by vault.
type allowances map[ident.CID]Allowance

// allowFile is allow.toml. The comments of the fields are the table in docs/reference/configuration.md.
type allowFile struct {
	// One listed vault.
	Vaults []allowLine `toml:"vault"`
}

type allowLine struct {
	// The vault's ID. Required.
	Vault string `toml:"vault"`
	// The space that the vault may use on this node. Default: unlimited.
	Quota nodeconfig.Size `toml:"quota,omitzero"`
	// From then on the node takes nothing new of the vault. Default: no end.
	Until time.Time `toml:"until,omitempty"`
}

// readAllowances reads allow.toml. A file that is not there holds none.
func readAllowances(path string) (allowances, error) {
	return readAllowancesWith(nodeconfig.ReadOptional, path)
}

// readToRewrite is nodeconfig.ReadOptional for a text that root may then hand to the node's user.
func readToRewrite(path string, limit int64) ([]byte, error) {
	text, err := typed.ReadToCopy(path, limit)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return text, err
}

func readAllowancesWith(read func(string, int64) ([]byte, error), path string) (allowances, error) {
	text, err := read(path, allowLimit)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrAllow, err)
	}
	a, err := parseAllowances(typed.Text(text))
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrAllow, path, err)
	}
	return a, nil
}

func parseAllowances(text string) (allowances, error) {
	var f allowFile
	if err := tomlfile.DecodeKnown(text, &f); err != nil {
		return nil, err
	}
	if len(f.Vaults) > book.MaxVaults {
		return nil, fmt.Errorf("%d vaults, above %d", len(f.Vaults), book.MaxVaults)
	}
	a := make(allowances, len(f.Vaults))
	for _, l := range f.Vaults {
		vault, err := ident.ParseCID(l.Vault)
		switch {
		case err != nil:
			return nil, fmt.Errorf("vault %.80q: %w", l.Vault, err)
		case l.Quota < 0:
			return nil, fmt.Errorf("vault %s: quota %d", vault, l.Quota)
		case a[vault].Vault.Defined():
			return nil, fmt.Errorf("vault %s is listed twice", vault)
		}
		a[vault] = Allowance{vault, int64(l.Quota), l.Until}
	}
	return a, nil
}

func (a allowances) list() []Allowance {
	return slices.SortedFunc(maps.Values(a), func(x, y Allowance) int { return x.Vault.Compare(y.Vault) })
}

// text returns the list as TOML.
func (a allowances) text() (string, error) {
	var f allowFile
	for _, one := range a.list() {
		f.Vaults = append(f.Vaults, allowLine{one.Vault.String(), nodeconfig.Size(one.Quota), one.Until})
	}
	var b bytes.Buffer
	err := toml.NewEncoder(&b).Encode(f)
	return b.String(), err
}

// write replaces allow.toml. What a person has written there stays, but for what changes.
func (a allowances) write(dir string) error {
	path := filepath.Join(dir, allowName)
	after, err := a.text()
	if err != nil {
		return err
	}
	text := allowHead + after
	if old, err := readToRewrite(path, allowLimit); err == nil && len(old) > 0 {
		if was, err := parseAllowances(typed.Text(old)); err == nil {
			before, _ := was.text() // as it was encoded above
			kept := nodeconfig.MergeTOML(typed.Text(old), before, after, "vault")
			if now, err := parseAllowances(kept); err == nil && maps.EqualFunc(now, a, Allowance.equal) {
				text = kept
			}
		}
	}
	return atomicfile.WriteOwned(path, []byte(text), 0o600)
}

func (a Allowance) equal(b Allowance) bool {
	return a.Vault == b.Vault && a.Quota == b.Quota && a.Until.Equal(b.Until)
}

// Allowances lists what the node in dir gives to single vaults, by vault.
func Allowances(dir string) ([]Allowance, error) {
	if _, err := nodeconfig.ReadConfig(dir); err != nil {
		return nil, err
	}
	a, err := readAllowances(filepath.Join(dir, allowName))
	return a.list(), err
}

// Allow writes down what the node in dir gives to a vault, in place of what stood there
// about it. The node may be running.
func Allow(dir string, one Allowance) error {
	return changeAllowances(dir, func(a allowances) { a[one.Vault] = one })
}

// Disallow takes a vault off the list. What the node holds of it stays.
func Disallow(dir string, vault ident.CID) error {
	return changeAllowances(dir, func(a allowances) { delete(a, vault) })
}

func changeAllowances(dir string, change func(a allowances)) error {
	if _, err := nodeconfig.ReadConfig(dir); err != nil {
		return err
	}
	a, err := readAllowancesWith(readToRewrite, filepath.Join(dir, allowName))
	if err == nil {
		change(a)
		err = a.write(dir)
	}
	if err != nil {
		return fmt.Errorf("allow vault: %w", err)
	}
	return nil
}
