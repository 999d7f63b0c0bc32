//go:build slow

package poll

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/ledgerrpc"
)

// TestHopeless: only what so many have refused for good that no quorum is left.
func TestHopeless(t *testing.T) {
	c := ledgertest.NewVault("shop", 4).Charter
	passing := []error{context.DeadlineExceeded, ledger.ErrBehind, ledgerrpc.ErrLocked, ledgerrpc.ErrBusy, ledgerrpc.ErrPaused, errors.New("out of reach")}
	for _, last := range passing {
		for firmly := range 5 {
			var answers []Answer[int]
			for i, m := range c.Members {
				err := fmt.Errorf("asked: %w", last)
				if i < firmly {
					err = fmt.Errorf("asked: %w", ledger.ErrReceipt)
				}
				answers = append(answers, Answer[int]{Member: m, Err: err})
			}
			err := fmt.Errorf("offer: %w", TooFew(answers, 0, c.Quorum()))
			if !errors.Is(err, ErrNoQuorum) || Hopeless(err, c) != (firmly >= 2) {
				t.Errorf("%d firm refusals, and %v: hopeless is %v", firmly, last, Hopeless(err, c))
			}
		}
	}
}
