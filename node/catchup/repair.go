package catchup

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
)

// This file holds how entries whose files are damaged here get their bodies back.

// pullRepairs is how many bodies one run asks a member for.
const pullRepairs = 512

// Repair has a vault's damaged entries and all its releases fetched soon. Unlike Damaged, it does so at every call.
func (u *Puller) Repair(vault ident.CID) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.damaged[vault] = true
	u.hurryLocked(vault)
}

// repairEntries asks the members in turn for the bodies that are still missing.
//
// SPEC: While an entry's file is damaged, it leaves no member out
func (t *vaultPull) repairEntries(ctx context.Context, charter ledger.Charter) {
	var missing []ledger.Entry
	err := t.use(ctx, func(s *member.Store) (err error) {
		missing, err = s.Damaged(t.vault, pullRepairs)
		return err
	})
	if err != nil || len(missing) == 0 {
		return
	}
	found := len(missing)
	t.unchanged = nil
	t.fromAll(ctx, charter, func(ctx context.Context, m ledger.Member) (silent error) {
		missing = slices.DeleteFunc(missing, func(e ledger.Entry) bool {
			if silent != nil {
				return false
			}
			body, err := t.At(m.Node).Body(ctx, t.vault, e.Body)
			if err != nil && !refused(err) {
				silent = orSilent(err)
			}
			return err == nil && t.use(ctx, func(s *member.Store) error { return s.Repair(t.vault, e.CID(), body) }) == nil
		})
		return silent
	})
	if len(missing) > 0 {
		t.Log.Warn("damaged entry files are not repaired yet", "vault", t.vault.String(), "entries", len(missing))
	} else if found == pullRepairs {
		t.HurryVault(t.vault)
	}
}
