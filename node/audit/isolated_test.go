package audit

import (
	"context"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
)

// picky are peers of which one has requests halved until a dropped shard is asked for alone, and is
// then busy.
type picky struct {
	Peers
	holder *holder
}

func (p picky) Peer(ctx context.Context, vault ident.CID, node ident.PublicKey) (Peer, error) {
	peer, err := p.Peers.Peer(ctx, vault, node)
	if node == p.holder.key.Public() {
		peer = &picking{Peer: peer, holder: p.holder}
	}
	return peer, err
}

// picking is one visit to such a holder.
type picking struct {
	Peer
	holder   *holder
	failures int
}

func (p *picking) Audit(ctx context.Context, challenges []shardrpc.Challenge) ([]shardrpc.Outcome, error) {
	dropped := func(c shardrpc.Challenge) bool { return p.holder.claims[custody.Shard(c.Ref)] }
	kept := func(c shardrpc.Challenge) bool { return !dropped(c) }
	switch {
	case !slices.ContainsFunc(challenges, dropped):
		return p.Peer.Audit(ctx, challenges)
	case slices.ContainsFunc(challenges, kept) && p.failures < failureLimit:
		p.failures++
		return nil, rpc.ErrTimeout
	}
	return nil, shardrpc.ErrBusy
}

// A shard that is always refused, while others are proved, is missing.
func TestRefusingOnlyWhatIsDroppedHidesNoLoss(t *testing.T) {
	for name, c := range map[string]struct {
		segments int
		size     int64
	}{"seldom drawn": {50, 1 << 20}, "always drawn": {4, 1 << 10}} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 2, 1, c.segments, c.size)
			w.round()
			h, m := w.holders[1], w.members[0]
			gone := h.any(1)
			h.drop(gone...)
			m.auditor.Peers = picky{m.auditor.Peers, h}
			// It has just refused the first challenge of that shard.
			m.board.holders[place{w.vault.ID, h.key.Public()}].unanswered.picks = []pick{{Shard: gone[0], refused: true}}
			w.pass(36 * time.Hour)
			if got := m.missing(w, h); !slices.Equal(got, gone) {
				t.Errorf("missing are %v: %+v", got, w.of(m, h))
			}
		})
	}
}
