//go:build slow

package visit

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/replica/history"
)

func TestOnlyTheFirstBodyComesFromEveryMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		members := ledgertest.NewVault("bodies", 4).Charter.Members
		var sent, kept atomic.Int64
		read := func(context.Context, ledger.Member, history.Link) ([]byte, int, error) {
			sent.Add(1)
			time.Sleep(time.Millisecond) // the line
			return nil, 0, nil
		}
		fetchEach(t.Context(), members, make([]history.Link, 10), read, func(history.Link, []byte) { kept.Add(1) })
		if sent.Load() != 13 || kept.Load() != 10 {
			t.Errorf("%d answers for %d bodies", sent.Load(), kept.Load())
		}
	})
}
