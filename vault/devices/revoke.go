package devices

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/vault/charters"
)

// closeLane ends what a revoked device has left unfinished, by a charter that changes
// nothing but the members' vote keys. While requests are open it does not: they would be
// void. It returns what is still unfinished, and why.
func (reg *Registry) closeLane(ctx context.Context, e seal.Entropy, device ident.PublicKey) (closed bool, left []Unfinished, why error) {
	if _, err := reg.Sync(ctx); err != nil {
		return false, nil, err
	}
	of := func() []Unfinished {
		return slices.DeleteFunc(UnfinishedEntries(ctx, reg.Replica), func(u Unfinished) bool { return u.Device != device })
	}
	if left = of(); len(left) == 0 {
		return false, nil, nil
	}
	open, err := reg.requests.OpenCases(ctx)
	if err == nil && len(open) > 0 {
		err = fmt.Errorf("%d requests are open, and a change of the rules would cancel them", len(open))
	}
	if err == nil {
		_, err = reg.charters.Change(ctx, e, charters.Change{Thaw: true}) // a renewal could be refused by one member that claims a loss
	}
	if err != nil && !errors.Is(err, charters.ErrNotRenewed) { // with that a rescue is in force
		return false, left, err
	}
	return true, nil, nil
}
