package charters

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/p2p/denial"
	"holdfast/p2p/poll"
	"holdfast/vault/holders"
	"holdfast/vault/replica/history"
)

var (
	// ErrNoOperator says that a word names no operator.
	ErrNoOperator = errkind.New(errkind.Invalid, "no operator has that name")
	// ErrManyOperators says that a word names more than one.
	ErrManyOperators = errkind.New(errkind.Invalid, "several operators have that name")
)

// FindOperator finds an operator by his public key, or, among those of the charter and those
// whose nodes are up, by his name or the beginning of his key. The owner's key alone can rename
// members, so a name that a member was given later hides no other operator who has or had it.
func (chg *Changer) FindOperator(ctx context.Context, ref string) (ident.PublicKey, error) {
	if key, err := ident.ParsePublicKey(ref); err == nil {
		return key, nil
	}
	var found []ident.PublicKey
	take := func(name string, key ident.PublicKey) {
		if (name == ref || history.BeginsKey(ref, key)) && !slices.Contains(found, key) {
			found = append(found, key)
		}
	}
	first := map[ident.PublicKey]string{}
	for _, c := range chg.Chain().Since(chg.Vault()) {
		for _, m := range c.Members {
			if _, stays := chg.Charter().Member(m.Operator); stays {
				first[m.Operator] = cmp.Or(first[m.Operator], m.Name)
			}
		}
	}
	for operator, name := range first {
		take(name, operator)
	}
	unknown := len(found) == 0
	for _, o := range chg.Charter().Admitted {
		take(holders.OperatorName(chg.Replica, o), o)
	}
	for _, m := range chg.Charter().Members {
		take(m.Name, m.Operator)
	}
	if unknown {
		nodes, err := chg.Host.Nodes(ctx)
		if err != nil && len(nodes) == 0 {
			return ident.PublicKey{}, denial.Wrap(poll.ErrNetwork, err)
		}
		for _, n := range nodes {
			take(n.Certificate.Name, n.Certificate.Operator)
		}
	}
	switch len(found) {
	case 0:
		return ident.PublicKey{}, fmt.Errorf("%w: %s", ErrNoOperator, ref)
	case 1:
		return found[0], nil
	}
	return ident.PublicKey{}, fmt.Errorf("%w: %s matches %d operators: %v", ErrManyOperators, ref, len(found), found)
}
