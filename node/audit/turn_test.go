package audit

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
)

// dragging are peers of which one node sends wrong bytes, and is silent when it is asked again.
type dragging struct {
	Peers
	node ident.PublicKey
}

func (d dragging) Peer(ctx context.Context, vault ident.CID, node ident.PublicKey) (Peer, error) {
	p, err := d.Peers.Peer(ctx, vault, node)
	if node == d.node {
		p = dragger{p}
	}
	return p, err
}

type dragger struct{ Peer }

func (dragger) Audit(ctx context.Context, challenges []shardrpc.Challenge) ([]shardrpc.Outcome, error) {
	if len(challenges) == 1 || ctx.Err() != nil {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	out := make([]shardrpc.Outcome, len(challenges))
	for i := range out {
		out[i] = shardrpc.Lied
	}
	return out, nil
}

// A busy node ends a round after its turn. A holder that drags its visit out hides no other holder's
// loss by that, and within a whole turn its own answers count too.
func TestSlowHolderWastesNoTurn(t *testing.T) {
	for _, turn := range []time.Duration{time.Minute, 30 * time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, 4, 1, 100, 100)
			m, slow, wiped := w.members[0], w.holders[1], w.holders[2]
			m.auditor.Samples, m.auditor.Peers = 1200, dragging{m.auditor.Peers, slow.key.Public()}
			wiped.drop(wiped.any(100)...)
			for range 6 {
				w.now = w.now.Add(w.rules.Every)
				ctx, cancel := context.WithTimeout(t.Context(), turn)
				_ = m.auditor.Round(ctx, m.board) // it may be cut short
				cancel()
			}
			if len(m.missing(w, wiped)) == 0 {
				t.Errorf("turns of %v: the wiped holder was not found", turn)
			}
			if found := m.board.holders[place{w.vault.ID, slow.key.Public()}].Issued > 0; found != (turn > time.Minute) {
				t.Errorf("turns of %v: the visit to the slow holder counts: %v", turn, found)
			}
		})
	}
}
