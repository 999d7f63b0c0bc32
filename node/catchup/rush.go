package catchup

import (
	"context"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds the pulls that a change of a charter waits for.

// Rush is HurryVault without the pause between two runs.
func (u *Puller) Rush(vault ident.CID) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.rushed = true
	u.hurryLocked(vault)
	u.loop.Trigger()
}

// PullLanes takes the entries of some members now. It may run beside a run through the same vault, since it
// remembers nothing. A member that fails to send them is no error: the caller sees what is missing.
func (u *Puller) PullLanes(ctx context.Context, vault ident.CID, from []ledger.Member) error {
	t, charter, err := u.newPull(ctx, vault)
	if err != nil {
		return err
	}
	if deadline, ok := ctx.Deadline(); ok {
		t.share = time.Until(deadline) / time.Duration(charter.Faults()+1) // liars leave time for an honest one
	}
	t.fromAll(ctx, ledger.Charter{Members: from}, func(ctx context.Context, m ledger.Member) error {
		if err := t.ownerLane(ctx, charter, m); err != nil {
			return err
		}
		return t.lanes(ctx, charter, m)
	})
	return nil
}
