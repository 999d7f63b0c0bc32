package audit

import (
	"context"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
)

// dodger finds one holder that fails all requests of a round once it is asked for a shard that it
// has dropped, until the test clears down.
type dodger struct {
	Peers
	h          *holder
	with, down error
}

func (d *dodger) Peer(ctx context.Context, vault ident.CID, node ident.PublicKey) (Peer, error) {
	p, err := d.Peers.Peer(ctx, vault, node)
	if node != d.h.key.Public() {
		return p, err
	}
	return dodging{p, d}, err
}

type dodging struct {
	Peer
	state *dodger
}

func (d dodging) Audit(ctx context.Context, challenges []shardrpc.Challenge) ([]shardrpc.Outcome, error) {
	outcomes, err := d.Peer.Audit(ctx, challenges)
	for _, o := range outcomes {
		if o != shardrpc.Proved {
			d.state.down = d.state.with
		}
	}
	if d.state.down != nil {
		return nil, d.state.down
	}
	return outcomes, err
}

func (d dodging) Info(context.Context, ...ident.PublicKey) (shardrpc.Info, error) {
	return shardrpc.Info{}, d.state.down
}

// A holder cannot hide a loss behind short outages: it is gone, and stays so.
func TestOutagesHideNoLoss(t *testing.T) {
	for name, c := range map[string]struct {
		dropped int // of 40
		with    error
	}{
		"all dropped, silent":     {40, rpc.ErrTimeout},
		"all dropped, paused":     {40, shardrpc.ErrPaused},
		"all dropped, busy":       {40, shardrpc.ErrBusy},
		"a fifth dropped, silent": {8, rpc.ErrTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 4, 1, 40, 1<<20)
			w.rounds(2)
			h, m := w.holders[3], w.members[0]
			h.drop(h.any(c.dropped)...)
			d := &dodger{Peers: m.auditor.Peers, h: h, with: c.with}
			m.auditor.Peers = d
			gone := func(when string, round int) {
				if got := w.of(m, h); round >= 20 && got.State != ledger.HolderGone {
					t.Fatalf("after %s %d: %+v", when, round, got)
				}
			}
			for round := range 24 {
				w.round()
				gone("round", round)
				d.down = nil
				m.board.contactIn(place{w.vault.ID, h.key.Public()}, Served) // a probe, or the audit of another vault
				gone("probe", round)
			}
		})
	}
}

// An honest holder that is down in several rounds, and up between them, is well once it has answered.
func TestOutagesAreForgiven(t *testing.T) {
	w := newWorld(t, 4, 1, 40, 1<<20)
	w.pass(24 * time.Hour)
	h, m := w.holders[3], w.members[0]
	for range 3 {
		h.down = rpc.ErrTimeout
		w.round()
		h.down = nil
		must(t, m.auditor.Probe(t.Context(), m.board))
	}
	w.round()
	if got := w.of(m, h); got.State != ledger.HolderOK || got.Down != 0 || got.Missing != 0 || anyDoubts(w, h) {
		t.Errorf("%+v", got)
	}
}

// refusing is a holder that serves, and is busy whenever it is asked for a shard that it has dropped.
type refusing struct{ dodging }

func (r refusing) Audit(ctx context.Context, challenges []shardrpc.Challenge) ([]shardrpc.Outcome, error) {
	defer func() { r.state.down = nil }()
	return r.dodging.Audit(ctx, challenges)
}

type refuser struct{ *dodger }

func (r refuser) Peer(ctx context.Context, vault ident.CID, node ident.PublicKey) (Peer, error) {
	p, err := r.dodger.Peer(ctx, vault, node)
	if d, ok := p.(dodging); ok {
		return refusing{d}, err
	}
	return p, err
}

// A loss that is too small for the sums cannot be hidden by refusing the requests that would show it.
func TestRefusalsHideNoLoss(t *testing.T) {
	w := newWorld(t, 4, 1, 100, 1<<20)
	w.rounds(2)
	h, m := w.holders[3], w.members[0]
	h.drop(h.any(2)...)
	m.auditor.Peers = refuser{&dodger{Peers: m.auditor.Peers, h: h, with: shardrpc.ErrBusy}}
	w.pass(72 * time.Hour)
	if got := w.of(m, h); got.State != ledger.HolderGone && got.State != ledger.HolderFailed {
		t.Errorf("%+v", got)
	}
}
