package audit

import (
	"context"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/p2p/shardrpc"
)

// thinner finds one holder that has dropped every twentieth group of each shard.
type thinner struct {
	Peers
	h    *holder
	says shardrpc.Outcome // for those groups
}

func (p *thinner) Peer(ctx context.Context, vault ident.CID, node ident.PublicKey) (Peer, error) {
	peer, err := p.Peers.Peer(ctx, vault, node)
	if node != p.h.key.Public() {
		return peer, err
	}
	return thinned{peer, p.says}, err
}

type thinned struct {
	Peer
	says shardrpc.Outcome
}

func (p thinned) Audit(ctx context.Context, challenges []shardrpc.Challenge) ([]shardrpc.Outcome, error) {
	outcomes, err := p.Peer.Audit(ctx, challenges)
	for i := range outcomes {
		if challenges[i].Group%20 == 0 {
			outcomes[i] = p.says
		}
	}
	return outcomes, err
}

// A holder cannot hide the loss of some groups of a shard by proving its other groups.
func TestDroppedGroupsAreFound(t *testing.T) {
	for name, says := range map[string]shardrpc.Outcome{"denied": shardrpc.Missing, "excused": shardrpc.Unproved} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 4, 1, 200, 8<<20)
			h, m := w.holders[3], w.members[0]
			liar := &thinner{m.auditor.Peers, h, says}
			m.auditor.Peers = liar
			w.pass(72 * time.Hour)
			found := m.missing(w, h)
			must(t, m.board.Close())
			m.open(w)
			w.round()
			if len(found) == 0 || len(m.board.entered(place{w.vault.ID, h.key.Public()}, found)) < len(found) {
				t.Fatalf("%d shards were found missing, and then %+v", len(found), w.of(m, h))
			}

			liar.says = shardrpc.Proved // the shards were mended
			w.rounds(4)
			if got := w.of(m, h); got.Missing != 0 || anyDoubts(w, h) {
				t.Errorf("after mending: %+v", got)
			}
		})
	}
}

// A shard counts once toward the recovery of a failed holder, and only while it is that holder's.
func TestRecoveryCountsEachShardOnce(t *testing.T) {
	for name, moved := range map[string]bool{"proved, then missing": false, "missing, then moved": true} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 4, 1, 40, 1<<20)
			w.round()
			h, m := w.holders[3], w.members[0]
			at, all := place{w.vault.ID, h.key.Public()}, h.any(40)
			h.away = map[custody.Shard]bool{}
			for _, s := range all[21:] {
				h.away[s] = true // these are never proved
			}
			m.board.holders[at].Whole = whole{Failed: ledger.Millis(w.now) - 1}
			if !moved {
				must(t, m.board.show(at, all[:20]))
			}
			h.drop(all[:20]...)
			must(t, m.board.Lost(at.vault, at.node, all[:20]...))
			if moved {
				for _, s := range all[:20] {
					w.vault.Map.Move(s.Segment, s.Index, 2)
					w.holders[2].shards[s] = 1 << 20
				}
			}
			w.rounds(8)
			if got := w.of(m, h); got.FailedSince.IsZero() || got.Missing < got.Shards-1 {
				t.Errorf("%+v", got)
			}
		})
	}
}
