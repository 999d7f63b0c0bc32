package policy

import (
	"fmt"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/system/tomlfile"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/p2p"
)

// This file holds the one rule of which operators a node has dealings with. A network
// is open, or every node of it has the same list of operators: the roster.

// ErrRoster says that a roster cannot be used: it is malformed, or an operator stands
// in it with two keys, or under two names.
var ErrRoster = errkind.New(errkind.Config, "the roster cannot be used")

const (
	rosterLimit  = 4 << 20
	maxOperators = 4096
)

// Roster is who is admitted, by key. The zero value admits everybody.
type Roster struct {
	closed bool
	names  map[ident.PublicKey]listed
	keys   map[string]ident.PublicKey
}

type listed struct {
	name  string
	until time.Time // zero for no end
}

// rosterFile is what people write. The comments of the fields are the table in docs/reference/configuration.md.
type rosterFile struct {
	// One admitted operator. A roster has 1 to [maxOperators].
	Operators []struct {
		// The operator's public key, `z6Mk...`. Required.
		Key string `toml:"key"`
		// The operator's name, as in its nodes' certificates. Required.
		Name string `toml:"name"`
		// The operator is removed when this day begins. Default: no end.
		Until time.Time `toml:"until"`
	} `toml:"operator"`
}

// readRoster reads a roster. A file that is not there is an error: it does not mean
// that everybody is admitted, nor that nobody is.
func readRoster(path string) (Roster, error) {
	text, err := nodeconfig.ReadFile(path, rosterLimit)
	if err != nil {
		return Roster{}, fmt.Errorf("%w: %w", ErrRoster, err)
	}
	r, err := parseRoster(typed.Text(text))
	if err != nil {
		return r, fmt.Errorf("%w: %s: %w", ErrRoster, path, err)
	}
	return r, nil
}

func parseRoster(text string) (Roster, error) {
	var f rosterFile
	if err := tomlfile.DecodeKnown(text, &f); err != nil {
		return Roster{}, err
	}
	if len(f.Operators) == 0 || len(f.Operators) > maxOperators {
		return Roster{}, fmt.Errorf("%d operators, not 1 to %d", len(f.Operators), maxOperators)
	}
	r := Roster{closed: true, names: map[ident.PublicKey]listed{}, keys: map[string]ident.PublicKey{}}
	for _, o := range f.Operators {
		key, err := ident.ParsePublicKey(o.Key)
		if err == nil && !identity.ValidName(o.Name) {
			err = identity.ErrName
		}
		if err == nil {
			err = r.add(key, listed{o.Name, o.Until})
		}
		if err != nil {
			return Roster{}, fmt.Errorf("operator %.80q: %w", o.Name, err)
		}
	}
	return r, nil
}

// Len returns the number of listed operators.
func (r Roster) Len() int { return len(r.names) }

// add puts one operator on the list.
//
// SPEC: A key or name that appears twice invalidates the roster, because that operator would count twice.
func (r *Roster) add(key ident.PublicKey, l listed) error {
	if before, ok := r.names[key]; ok {
		return fmt.Errorf("the key %s is listed twice: as %q and as %q", key, before.name, l.name)
	}
	if before, ok := r.keys[typed.Name(l.name)]; ok {
		return fmt.Errorf("the name is listed twice: with the key %s and with %s", before, key)
	}
	r.names[key], r.keys[typed.Name(l.name)] = l, key
	return nil
}

// Admit judges the certificate of a node, the operator's own word: it must name him as
// the roster does. The error wraps p2p.ErrAdmission.
func (r Roster) Admit(c ledger.NodeCertificate, now time.Time) error {
	if !r.closed {
		return nil
	}
	l, ok := r.names[c.Operator]
	other, known := r.keys[typed.Name(c.Name)]
	switch {
	case !ok && known:
		return fmt.Errorf("%w: %q is on the roster with the key %s, not %s", p2p.ErrAdmission, c.Name, other, c.Operator)
	case !ok:
		return fmt.Errorf("%w: %q (%s) is not on the roster", p2p.ErrAdmission, c.Name, c.Operator)
	case typed.Name(l.name) != typed.Name(c.Name):
		return fmt.Errorf("%w: the key %s is %q on the roster, and its certificate says %q", p2p.ErrAdmission, c.Operator, l.name, c.Name)
	case over(l.until, now):
		return fmt.Errorf("%w: %q was on the roster until %s", p2p.ErrAdmission, c.Name, l.until.Format(time.DateOnly))
	}
	return nil
}
