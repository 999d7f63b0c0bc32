package bucketvault

import (
	"context"
	"errors"
	"maps"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/deletion/longpast"
)

// Holds asks the members, and returns until when each snapshot is held. It leaves out those that were released.
func (v *Vault) Holds(ctx context.Context) (map[ident.CID]ledger.Kept, error) {
	if _, err := v.Sync(ctx); err != nil {
		return nil, err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	kept := v.session.Replica.History.Kept()
	maps.DeleteFunc(kept, func(id ident.CID, _ ledger.Kept) bool { return v.session.Replica.Releases.IsForgotten(id) })
	return kept, nil
}

// HoldStates gives a commit of this device a plain hold. The same entry holds those of the others that the device may hold,
// unless one of them is being deleted.
func (v *Vault) HoldStates(ctx context.Context, own ident.CID, others []ident.CID, until time.Time) error {
	return v.adding(ctx, func(s *vault.Session) error {
		holds, commits := []vault.Hold{{Snapshot: own, Until: until}}, bucketCommits(s)
		for _, id := range others {
			if s.Replica.Rights() == ledger.Full || commits[id].Entry.Lane == s.Replica.Device() {
				holds = append(holds, vault.Hold{Snapshot: id, Until: until})
			}
		}
		_, err := s.Hold(ctx, holds)
		if errors.Is(err, ledger.ErrReleasing) {
			_, err = s.Hold(ctx, holds[:1])
		}
		return err
	})
}

// LongPast returns the rule in force, as of the last Sync.
func (v *Vault) LongPast() longpast.Rule {
	v.mu.Lock()
	defer v.mu.Unlock()
	return longpast.Of(v.session.Replica.Chain())
}

// TermsOf returns the terms for deleting some commits: the strictest of all charters since the first of them.
func (v *Vault) TermsOf(commits []tablestore.Commit) ledger.Terms {
	v.mu.Lock()
	defer v.mu.Unlock()
	chain := v.session.Replica.Chain()
	first := chain.Current()
	for _, c := range commits {
		if under := chain.Under(c.Lane, c.Height); under.Number < first.Number {
			first = under
		}
	}
	return ledger.Strictest(chain.Since(first.CID())...)
}
