package bucketvault

import (
	"context"
	"maps"

	"holdfast/internal/bucket/tablestore"
	"holdfast/internal/ident"
	"holdfast/internal/vault/longpast"
	"holdfast/ledger"
)

// Holds asks the members, and returns until when each snapshot is held. It leaves out those that were released.
func (v *Vault) Holds(ctx context.Context) (map[ident.CID]ledger.Kept, error) {
	if _, err := v.Sync(ctx); err != nil {
		return nil, err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	kept := v.session.History.Kept()
	maps.DeleteFunc(kept, func(id ident.CID, _ ledger.Kept) bool { return v.session.Releases.IsForgotten(id) })
	return kept, nil
}

// LongPast returns the rule in force, as of the last Sync.
func (v *Vault) LongPast() longpast.Rule {
	v.mu.Lock()
	defer v.mu.Unlock()
	return longpast.Of(v.session.Chain())
}

// TermsOf returns the terms for deleting some commits: the strictest of all charters since the first of them.
func (v *Vault) TermsOf(commits []tablestore.Commit) ledger.Terms {
	v.mu.Lock()
	defer v.mu.Unlock()
	chain := v.session.Chain()
	first := chain.Current()
	for _, c := range commits {
		if under := chain.Under(c.Lane, c.Height); under.Number < first.Number {
			first = under
		}
	}
	return ledger.Strictest(chain.Since(first.CID())...)
}
