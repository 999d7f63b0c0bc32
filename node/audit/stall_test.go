package audit

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
)

// stalling are the peers of a member with a bandwidth limit, which sends no request after its deadline.
// One of them uses up each visit by answering late, and rightly only at the third time.
type stalling struct {
	Peers
	node ident.PublicKey
}

func (s stalling) Peer(ctx context.Context, vault ident.CID, node ident.PublicKey) (Peer, error) {
	p, err := s.Peers.Peer(ctx, vault, node)
	if node == s.node {
		p = staller{p, map[shardrpc.Challenge]int{}}
	}
	return p, err
}

type staller struct {
	Peer
	asked map[shardrpc.Challenge]int
}

func (s staller) Audit(ctx context.Context, challenges []shardrpc.Challenge) ([]shardrpc.Outcome, error) {
	if ctx.Err() != nil {
		return nil, ErrNotAsked
	}
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(Patience(DefaultEvery) - time.Second):
	}
	out, err := s.Peer.Audit(ctx, challenges)
	for i, o := range out {
		if s.asked[challenges[i]]++; o == shardrpc.Proved && s.asked[challenges[i]] < strikes {
			out[i] = shardrpc.Lied
		}
	}
	return out, err
}

// A holder that leaves no time for the second question about a shard has not answered it.
func TestStallingHidesNoLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 2, 1, 1000, 1<<20)
		w.round()
		h, m := w.holders[1], w.members[0]
		gone := h.any(1)
		h.drop(gone...)
		m.auditor.Samples, m.auditor.Peers = 204, stalling{m.auditor.Peers, h.key.Public()}
		m.board.holders[place{w.vault.ID, h.key.Public()}].unanswered.picks = []pick{{Shard: gone[0]}} // it is drawn once
		w.pass(26 * time.Hour)
		if !m.board.knows(place{w.vault.ID, h.key.Public()}, gone[0]) {
			t.Errorf("%+v", w.of(m, h))
		}
	})
}
