package audit

import (
	"context"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
)

// saver is a holder that has requests halved, and refuses the parts that it could prove, so that they
// are repeated. It proves them all in one round, when it has saved enough.
type saver struct {
	Peers
	holder *holder
	spends bool
}

func (s *saver) Peer(ctx context.Context, vault ident.CID, node ident.PublicKey) (Peer, error) {
	p, err := s.Peers.Peer(ctx, vault, node)
	if node == s.holder.key.Public() {
		p = &saving{Peer: p, saver: s}
	}
	return p, err
}

// saving is one visit to a saver.
type saving struct {
	Peer
	saver    *saver
	failures int
}

func (s *saving) Audit(_ context.Context, challenges []shardrpc.Challenge) ([]shardrpc.Outcome, error) {
	out, has := make([]shardrpc.Outcome, len(challenges)), 0
	for i, c := range challenges {
		if _, kept := s.saver.holder.shards[custody.Shard(c.Ref)]; kept {
			has++
		} else {
			out[i] = shardrpc.Unproved
		}
	}
	switch {
	case s.saver.spends:
	case 4*has >= 3*len(out):
		return nil, shardrpc.ErrBusy
	case s.failures < failureLimit && (3*has >= len(out) || has > 0 && len(out) > 4):
		s.failures++
		return nil, rpc.ErrTimeout
	}
	return out, nil
}

// A holder that keeps too little fails, also if it chooses which challenges are repeated.
func TestSavedProofsHideNoLoss(t *testing.T) {
	const segments = 1000
	w := newWorld(t, 2, 1, segments, 1<<20)
	w.round()
	h, m := w.holders[1], w.members[0]
	h.drop(h.any(segments * 7 / 10)...)
	s := &saver{Peers: m.auditor.Peers, holder: h}
	m.auditor.Peers = s
	for round := range 18 {
		s.spends = round == 10
		w.round()
	}
	if got := w.of(m, h); got.FailedSince.IsZero() {
		t.Errorf("%+v", got)
	}
}
