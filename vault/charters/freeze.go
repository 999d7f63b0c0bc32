package charters

import (
	"context"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/driver"
)

// Freeze has members freeze the charter in force for a successor: see driver.Driver.Freeze.
func (chg *Changer) Freeze(ctx context.Context, successor ident.Signed) ([]ident.Signed, error) {
	return chg.Driver().Freeze(ctx, chg.freezing(successor, chg.TransferLimit))
}

// freezing returns how the owner has members freeze for a successor.
func (chg *Changer) freezing(successor ident.Signed, limit time.Duration) driver.Freezing {
	ask := func(ctx context.Context, m ledger.Member) (ident.Signed, error) {
		return chg.Member(m).Freeze(ctx, chg.Vault(), successor)
	}
	return driver.Freezing{Ask: ask, Sync: chg.syncWithAll, Note: chg.freezes.note, Limit: limit}
}

// syncWithAll is Sync under the whole charter, also during a rescue: by the thresholds of its smaller
// electorate, liars alone could settle what this machine keeps of releases and moves.
func (chg *Changer) syncWithAll(ctx context.Context) error {
	electorate := chg.Charter()
	chg.VoteAs(chg.Chain().Current())
	_, err := chg.Sync(ctx)
	if chg.Charter().CID() == electorate.CID() {
		chg.VoteAs(electorate)
	}
	return err
}
