package setup

import (
	"fmt"
	"slices"

	"holdfast/ledger"
	"holdfast/node/ownstore"
	"holdfast/store/seats"
)

// CheckStoreFits refuses folders that do not belong to the machine's vault, and a store for which it has neither
// a vault nor a kit.
func (p *Plan) CheckStoreFits() error {
	names, err := p.Home.Names()
	if err != nil {
		return err
	}
	isInStore := func(name string) bool {
		profile, _ := p.Home.Load(name) // a damaged profile is in no store
		first, _ := profile.FirstCharter()
		return first.Network == p.Own.Network()
	}
	switch {
	case len(names) > 0 && !slices.ContainsFunc(names, isInStore):
		return refuse(BadStore, fmt.Errorf("%w, with its vault %s", ownstore.ErrJoined, names[0]))
	case len(names) == 0 && p.Words == nil && p.Own.Adopted:
		return refuse(StoreWithoutKeys, fmt.Errorf("the folders hold a store already, but %s lacks its keys", p.Home.Dir))
	}
	return nil
}

// CheckStoreWritable names a missing disk at once, where no other machine can make up for it.
func (p *Plan) CheckStoreWritable() error {
	if err := ownstore.CheckRunnable(p.Own.Layout); err != nil {
		return refuse(BadStore, err)
	}
	if p.Own.Listen != "" || len(ownstore.Present(p.Own.Layout)) >= ledger.Quorum(seats.Count) {
		return nil
	}
	for _, f := range p.Own.Folders {
		if err := ownstore.CheckFolder(p.Own.Layout, f); err != nil {
			return refuse(BadStore, err)
		}
	}
	return nil
}
