package charters

import (
	"context"
	"slices"

	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/holders"
)

// Outlook is what a change would do if it were made now.
type Outlook struct {
	Next     ledger.Charter     // the successor, unsigned and without new vote keys
	Same     bool               // it differs from the charter in force in nothing but vote keys
	Waiting  ledger.Waiting     // whether it waits (Waits), why (Why), for what (Needs), and whether it can never pass (Check)
	Voids    []requests.Case    // open requests that it voids when it comes into force
	Unusable []holders.Unusable // operators that it brings in, and that take no shards now
}

// Foresee says what Change would do, as of the last Sync. It signs nothing and asks for no key, so
// the words are needed only if the change rotates.
func (chg *Changer) Foresee(ctx context.Context, e seal.Entropy, c Change) (Outlook, error) {
	next, err := chg.draft(ctx, e, c)
	if err == nil {
		err = CheckSettings(chg.Charter(), next)
	}
	if err != nil {
		return Outlook{}, err
	}
	o := Outlook{Next: next, Waiting: chg.plan(ctx, next).waiting, Unusable: chg.unusableIn(ctx, next)}
	if o.Same, err = alike(next, chg.Charter()); err != nil {
		return Outlook{}, err
	}
	open, err := chg.requests.OpenCases(ctx)
	o.Voids = slices.DeleteFunc(open, func(k requests.Case) bool {
		wanted, ok := k.Successor(chg.Charter())
		same, _ := alike(wanted, next) // a charter that cannot be compared is another one
		return k.Request.Charter != chg.Charter().CID() || ok && same && o.Waiting.Waits()
	})
	return o, err
}

// draft is successor with a code that members accept.
func (chg *Changer) draft(ctx context.Context, e seal.Entropy, c Change) (ledger.Charter, error) {
	next, err := chg.successor(ctx, e, c)
	if err == nil && !ledger.Upgrades(chg.Charter(), next) { // an upgrade changes nothing else
		err = fitCode(&next, c.Coded)
	}
	return next, err
}
