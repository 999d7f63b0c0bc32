package audit

import (
	"testing"
	"time"

	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/p2p/rpc"
)

// handOver has the ledger place all shards of one holder with another.
func (w *world) handOver(from, to int) {
	m := custody.New()
	for _, h := range w.vault.Map.Holders() {
		m.Holder(h)
	}
	for s := range w.vault.Map.All() {
		held := make([]int, len(s.Held))
		for index, h := range s.Held {
			held[index] = h
			if h == from {
				held[index] = to
				w.holders[to].shards[custody.Shard{Segment: s.CID, Index: index}] = s.RowSize
			}
		}
		s.Held = held
		m.Add(s)
	}
	w.vault.Map = m
}

func TestAVoterWithoutShardsIsGoneAfterTheGrace(t *testing.T) {
	for name, diesFirst := range map[string]bool{"its shards are rebuilt early": true, "it has handed them over": false} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 4, 1, 2, 1<<10)
			m, voter := w.members[0], w.holders[3]
			w.vault.Voters = append(w.vault.Voters, voter.key.Public())
			want := func(after time.Duration, state ledger.HolderState) {
				t.Helper()
				if w.pass(after); w.of(m, voter).State != state {
					t.Fatalf("after %v more, it is not %s: %+v", after, state, w.of(m, voter))
				}
			}
			want(w.rules.Every, ledger.HolderOK)
			if diesFirst {
				voter.down = rpc.ErrTimeout
				want(w.rules.Every, ledger.HolderSuspect)
			}
			w.handOver(3, 2)
			if !diesFirst {
				want(2*w.rules.RepairAfter, ledger.HolderOK)
				voter.down = rpc.ErrTimeout
			}
			want(w.rules.RepairAfter/2, ledger.HolderSuspect)
			want(w.rules.RepairAfter, ledger.HolderGone)
			want(7*day, ledger.HolderGone)
			voter.down = nil
			want(w.rules.Every, ledger.HolderOK)
		})
	}
}
