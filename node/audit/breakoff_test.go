package audit

import (
	"context"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
)

// breaker finds one holder that falls silent at a challenge once it has listed a page of its
// inventory, or else once it has answered a request. The test clears down and these counts.
type breaker struct {
	Peers
	h           *holder
	atInventory bool
}

func (b breaker) Peer(ctx context.Context, vault ident.CID, node ident.PublicKey) (Peer, error) {
	p, err := b.Peers.Peer(ctx, vault, node)
	if node != b.h.key.Public() {
		return p, err
	}
	return breaking{p, b}, err
}

type breaking struct {
	Peer
	of breaker
}

func (b breaking) Audit(ctx context.Context, challenges []shardrpc.Challenge) ([]shardrpc.Outcome, error) {
	h := b.of.h
	h.mu.Lock()
	if b.of.atInventory && h.pages > 0 || !b.of.atInventory && h.asked > 0 {
		h.down = rpc.ErrTimeout
	}
	h.mu.Unlock()
	return b.Peer.Audit(ctx, challenges)
}

// What a holder has answered in a round counts, even if it falls silent before the round ends.
func TestBreakingOffHidesNoLoss(t *testing.T) {
	for name, atInventory := range map[string]bool{"after the first request": false, "after the inventory": true} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 4, 1, 1000, 1<<20)
			w.round()
			h, m := w.holders[3], w.members[0]
			all := h.any(1000)
			h.drop(all[100:]...)
			must(t, m.board.Lost(w.vault.ID, h.key.Public(), all[100])) // rounds take two requests from now on
			m.auditor.Peers = breaker{m.auditor.Peers, h, atInventory}
			for round := range 3 {
				for _, s := range all[200+20*round:][:20] {
					delete(h.claims, s) // the inventory admits a few more
				}
				h.asked, h.pages = 0, 0
				w.round()
				h.down = nil
				must(t, m.auditor.Probe(t.Context(), m.board))
			}
			if got := w.of(m, h); got.State != ledger.HolderFailed || got.Missing < 900 {
				t.Errorf("%+v", got)
			}
		})
	}
}

// An honest holder that reboots in the middle of a round loses nothing by it.
func TestBreakingOffIsForgiven(t *testing.T) {
	w := newWorld(t, 4, 1, 40, 1<<20)
	w.rounds(2)
	h, m := w.holders[3], w.members[0]
	m.board.holders[place{w.vault.ID, h.key.Public()}].Alert = SamplesForOnePercent // rounds take two requests
	honest := m.auditor.Peers
	m.auditor.Peers, h.asked = breaker{honest, h, false}, 0
	w.round()
	m.auditor.Peers = honest
	if h.down == nil {
		t.Fatal("the round took one request")
	}
	w.rounds(8)
	h.down = nil
	w.rounds(6)
	if got := w.of(m, h); got.State != ledger.HolderOK || got.Missing != 0 || got.Failed != 0 || anyDoubts(w, h) {
		t.Errorf("%+v", got)
	}
}
