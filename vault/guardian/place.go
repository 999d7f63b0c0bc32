package guardian

import (
	"fmt"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/lazy"
	"holdfast/internal/typed"
)

// MaxAddrs is how many addresses a text may name.
const MaxAddrs = 64

// idPrefix begins every vault's ID, and no word or share.
const idPrefix = "baf"

// idLength is how much of a line an error repeats: a secret may follow the ID.
const idLength = 59

// networkName is the form of a network's name. Anything else after "network" is prose.
var networkName = lazy.Regexp(`^[a-z0-9-]+$`)

// Place says which vault is meant, and where the network is found: what stands beside a
// secret that people keep.
type Place struct {
	Vault     ident.CID // zero: not named
	Network   string
	Bootstrap []string // as they stand there: an address may be damaged
}

// PlaceKeys returns the keys of the lines that Read takes.
func PlaceKeys() []string { return []string{"vault", "network", "bootstrap"} }

// Read takes one line of a place; one with another key is left alone.
func (p *Place) Read(f typed.Field) (err error) {
	switch f.Key {
	case "vault":
		var vault ident.CID
		value, _ := f.Unwrap(func(s string) bool {
			vault, err = ident.ParseCID(misread.Replace(strings.ToLower(s)))
			return err == nil
		})
		if err != nil && !strings.HasPrefix(strings.ToLower(value), idPrefix) { // it may be the words, or a share
			return fmt.Errorf("line %d: the text after \"vault\" is not a vault's ID, which begins with %s: compare it with the paper: %w", f.Line, idPrefix, err)
		}
		if err != nil {
			return fmt.Errorf("line %d: %.*q is not a vault's ID: compare it with the paper: %w", f.Line, idLength, value, err)
		}
		if p.Vault.Defined() && p.Vault != vault {
			return fmt.Errorf("line %d: it names a second vault, %s", f.Line, vault)
		}
		p.Vault = vault
	case "network":
		if name := typed.Plain(f.Value()); p.Network == "" && networkName().MatchString(name) {
			p.Network = name
		}
	case "bootstrap":
		if len(p.Bootstrap) == MaxAddrs {
			return fmt.Errorf("line %d: more than %d addresses", f.Line, MaxAddrs)
		}
		if addr, _ := f.Unwrap(typed.IsAddress); addr != "" {
			p.Bootstrap = append(p.Bootstrap, addr)
		}
	}
	return nil
}

// Text returns the lines that Read takes, at most so many addresses as it takes.
func (p Place) Text() string {
	var b strings.Builder
	fmt.Fprintf(&b, "vault: %s\nnetwork: %s\n", p.Vault, p.Network)
	for _, a := range p.Bootstrap[:min(len(p.Bootstrap), MaxAddrs)] {
		fmt.Fprintf(&b, "bootstrap: %s\n", a)
	}
	return b.String()
}
