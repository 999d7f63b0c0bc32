package tablestore

import (
	"context"

	"holdfast/bucket/journal"
	"holdfast/internal/bg"
)

// OpenLogsAreWhole reads the open logs from the seats that answer, and reports whether these alone have every record
// that may have been acknowledged. The error may be ErrNoTable.
func OpenLogsAreWhole(ctx context.Context, l Ledger) (bool, error) {
	el, err := newManifests(l).elect(ctx)
	if err != nil {
		return false, err
	}
	h, err := el.table()
	if err != nil {
		return false, err
	}
	end := h.End
	for looks := 0; ; looks++ {
		poll := journal.Ask(ctx, h.question(el.Terms, l.Logs, nil, waitForUnheard))
		chain := journal.Chain{Vault: el.Vault, Lane: h.Commit.Lane, Epoch: h.Epoch, Source: poll}
		end, err = chain.Follow(ctx, end, func(journal.Record) error { return nil })
		if err != nil {
			return false, err
		}
		if !poll.MayHide(end) {
			return true, nil
		}
		// A record of a running writer may be on its way.
		if looks == laterLooks || !poll.Heard(journal.Lease) || !bg.Sleep(ctx, followTime) {
			return false, ctx.Err()
		}
	}
}
