package audit

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
)

// crowd are peers among which one operator has many nodes. These pass every challenge, as late as they can.
type crowd struct {
	Peers
	mu     sync.Mutex
	visits map[ident.PublicKey]int
}

func (c *crowd) Peer(ctx context.Context, vault ident.CID, node ident.PublicKey) (Peer, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, slow := c.visits[node]; !slow {
		return c.Peers.Peer(ctx, vault, node)
	}
	c.visits[node]++
	return staller{prover{}, map[shardrpc.Challenge]int{}}, nil
}

type prover struct{ Peer }

func (prover) Audit(_ context.Context, challenges []shardrpc.Challenge) ([]shardrpc.Outcome, error) {
	return make([]shardrpc.Outcome, len(challenges)), nil
}

func (prover) Info(context.Context, ...ident.PublicKey) (shardrpc.Info, error) {
	return shardrpc.Info{}, nil
}

func (prover) Inventory(context.Context, shardrpc.Nonce) (ident.Signed, error) {
	return ident.Signed{}, shardrpc.ErrBusy
}

// One operator spreads its shards over hundreds of nodes, and certifies two of others as well.
func TestManySlowNodesDelayNoOtherAudit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 4, 1, 20, 1<<20)
		m, dead, wiped, liar := w.members[0], w.holders[1], w.holders[2], key("operator", 4).Public()
		slow := &crowd{Peers: m.auditor.Peers, visits: map[ident.PublicKey]int{}}
		for i := range 512 {
			node := ident.PublicKey(ident.SumRaw(fmt.Append(nil, "slow ", i)).Hash())
			held := []int{w.vault.Map.Holder(custody.Holder{Node: node, Operator: liar}), custody.Nowhere}
			w.vault.Map.Add(custody.Segment{CID: ident.SumDagCBOR(node[:]), Code: erasure.Code{K: 1, N: 2}, RowSize: 1 << 20, Held: held})
			slow.visits[node] = 0
		}
		for _, h := range []*holder{dead, wiped} {
			w.vault.Map.Holder(custody.Holder{Node: h.key.Public(), Operator: liar})
		}
		w.vault.Members, m.auditor.Peers, m.board.rules.Now = 4, slow, time.Now
		dead.down = rpc.ErrTimeout
		wiped.lose(wiped.any(20)...)
		for began := time.Now(); time.Since(began) <= 28*time.Hour; time.Sleep(w.rules.Every - time.Since(began)%w.rules.Every) {
			must(t, m.auditor.Round(t.Context(), m.board))
		}
		if got := w.of(m, dead); got.State != ledger.HolderGone {
			t.Errorf("the dead holder is %s, down for %v", got.State, got.Down)
		}
		if got := w.of(m, wiped); got.Missing != 20 {
			t.Errorf("the wiped holder lacks %d shards", got.Missing)
		}
		for node, visits := range slow.visits {
			if visits == 0 {
				t.Fatalf("slow node %v was never asked", node)
			}
		}
	})
}

// An operator has so many slow nodes that not all are asked within the grace.
func TestUnauditedNodesDoNotCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 4, 1, 20, 1<<20)
		m, liar := w.members[0], key("operator", 4).Public()
		slow := &crowd{Peers: m.auditor.Peers, visits: map[ident.PublicKey]int{}}
		for i := range 1024 {
			node := ident.PublicKey(ident.SumRaw(fmt.Append(nil, "slow ", i)).Hash())
			held := []int{w.vault.Map.Holder(custody.Holder{Node: node, Operator: liar}), custody.Nowhere}
			w.vault.Map.Add(custody.Segment{CID: ident.SumDagCBOR(node[:]), Code: erasure.Code{K: 1, N: 2}, RowSize: 1 << 20, Held: held})
			slow.visits[node] = 0
		}
		w.vault.Members, m.auditor.Peers, m.board.rules.Now = 4, slow, time.Now
		m.board.rules.RepairAfter = 8 * time.Hour
		var before map[ident.PublicKey]int
		for began := time.Now(); time.Since(began) <= 12*time.Hour; time.Sleep(w.rules.Every - time.Since(began)%w.rules.Every) {
			before = maps.Clone(slow.visits)
			must(t, m.auditor.Round(t.Context(), m.board))
		}
		unasked := 0
		for _, h := range m.board.Holders(w.vault.ID) {
			switch visits, crowded := slow.visits[h.Node]; {
			case !crowded || visits > before[h.Node]:
				if h.State != ledger.HolderOK {
					t.Fatalf("a holder that has just proved its shards is %s", h.State)
				}
			case visits == 0:
				if unasked++; h.State != ledger.HolderGone {
					t.Fatalf("a holder that has proved nothing for the grace is %s", h.State)
				}
			}
		}
		if unasked == 0 {
			t.Error("all were asked")
		}
	})
}
