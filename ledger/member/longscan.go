package member

import (
	"errors"
	"fmt"
	"time"

	"holdfast/ledger"
)

// To find out what is free takes a scan of all snapshots, and a vault's writers decide how long that is.
// All vaults share the transaction that writes, so a long scan is done before it.

const (
	scanLimit = 250 * time.Millisecond // of one check within that transaction
	scanTries = 3
)

var errLongScan = errors.New("the vault keeps changing while its snapshots are read; try again")

// inTime returns errLongScan once a scan has to give up.
func (x index) inTime() error {
	if !x.until.IsZero() && !time.Now().Before(x.until) {
		return errLongScan
	}
	return nil
}

// changeJudged is change for a check that may scan, and that has passed in a read begun after seen. It is
// repeated only if the vault has changed since, and outside of the transaction if that takes long.
func (v *vault) changeJudged(seen int64, check, apply func(index) error) error {
	for try := 1; ; try++ {
		long := false
		err := v.change(func(x index) error {
			if long = false; v.unchanged(seen) {
				return nil
			}
			x.until = time.Now().Add(v.store.scanLimit)
			err := check(x)
			if long = errors.Is(err, errLongScan); long {
				return nil
			}
			return err
		}, func(x index) error {
			if long {
				// An empty change: after a failed one, the vault counts as changed until another is written.
				x.paidBy(payer{use: forUpkeep})
				return nil
			}
			return apply(x)
		})
		if err != nil || !long {
			return err
		}
		if try == scanTries {
			return fmt.Errorf("%w: %w", ledger.ErrBehind, errLongScan)
		}
		seen = v.seen()
		if err := v.read(check); err != nil {
			return err
		}
	}
}
