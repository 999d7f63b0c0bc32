package carry

import (
	"context"
	"errors"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault"
)

// This file holds the rule of how holds follow a copy.

// passHolds gives copies the holds of their originals, and warns where the destination does not allow that.
func (c *Copy) passHolds(ctx context.Context, pairs []pair) error {
	wanted, err := c.wantedHolds(ctx, pairs)
	if err != nil {
		return err
	}
	weakened := false
	for i, h := range wanted {
		if ledger.CheckHoldDate(c.to.Replica.Charter(), ledger.Hold{Until: ledger.Millis(h.Until), Strict: h.Strict}, c.to.Replica.Options.Now()) != nil {
			wanted[i].Strict, weakened = false, true
		}
	}
	name := c.to.Replica.Name()
	switch _, err := c.to.Hold(ctx, wanted); {
	case errors.Is(err, vault.ErrNoHolds):
		c.to.Replica.Warn("copies of held snapshots are not held in vault %s, which has rules of version 1; upgrade it, then repeat the copy: %v",
			name, remedy.Command{"vault", "change", "--upgrade", "--vault", name, "--phrase-file", "KIT"})
	case err != nil:
		return err
	case weakened:
		c.to.Replica.Warn("strict holds are plain ones in vault %s, which allows none that long; raise its limit, then repeat the copy: %v",
			name, remedy.Command{"vault", "change", "--strict-holds", "TIME", "--vault", name, "--phrase-file", "KIT"})
	}
	return nil
}

// wantedHolds returns the holds that copies lack. A copy that is out of reach, or whose deletion is
// requested, gets none: it must remain possible to delete it.
func (c *Copy) wantedHolds(ctx context.Context, pairs []pair) (wanted []vault.Hold, err error) {
	kept, there, skipped := c.from.Replica.History.Kept(), c.to.Replica.History.Kept(), map[ident.CID]bool{}
	for _, k := range c.Skipped {
		skipped[k.Snapshot.Link.CID] = true
	}
	for _, p := range pairs {
		for _, h := range vault.HoldsLike(p.to.Link.CID, kept[p.from.Link.CID]) {
			has := there[h.Snapshot]
			adds := has.With(ledger.Hold{Until: ledger.Millis(h.Until), Strict: h.Strict}) != has
			if adds && h.Until.After(c.to.Replica.Options.Now()) && !skipped[p.from.Link.CID] && !(h.Strict && c.NotStrict[p.from.Link.CID]) {
				wanted = append(wanted, h)
			}
		}
	}
	if len(wanted) == 0 {
		return nil, nil
	}
	asked, _, err := Deletions(ctx, c.to)
	return slices.DeleteFunc(wanted, func(h vault.Hold) bool { return asked[h.Snapshot].Defined() }), err
}
