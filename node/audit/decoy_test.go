package audit

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
)

// scripted are peers of which one node's answers to challenges are changed.
type scripted struct {
	Peers
	node   ident.PublicKey
	answer func(c shardrpc.Challenge, truth shardrpc.Outcome) (shardrpc.Outcome, error)
}

func (s *scripted) Peer(ctx context.Context, vault ident.CID, node ident.PublicKey) (Peer, error) {
	p, err := s.Peers.Peer(ctx, vault, node)
	if node == s.node {
		p = scriptedPeer{p, s}
	}
	return p, err
}

type scriptedPeer struct {
	Peer
	script *scripted
}

func (p scriptedPeer) Audit(ctx context.Context, challenges []shardrpc.Challenge) ([]shardrpc.Outcome, error) {
	out, err := p.Peer.Audit(ctx, challenges)
	for i := range out {
		if out[i], err = p.script.answer(challenges[i], out[i]); err != nil {
			return nil, err
		}
	}
	return out, err
}

// A holder that is asked for a dropped group leaves the shard out of an inventory, and fails the group
// that is asked for next, which it has. The proof of that one does not end the finding.
func TestProvedGroupHidesNoDroppedOne(t *testing.T) {
	for name, refusal := range map[string]error{"excused": nil, "refused": shardrpc.ErrBusy} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 2, 1, 1, 8<<20)
			w.round()
			h, m := w.holders[1], w.members[0]
			at, s := place{w.vault.ID, h.key.Public()}, h.any(1)[0]
			script := &scripted{Peers: m.auditor.Peers, node: at.node}
			m.auditor.Samples, m.auditor.Peers = 0, script
			says := func(others shardrpc.Outcome, dropped error) {
				script.answer = func(c shardrpc.Challenge, _ shardrpc.Outcome) (shardrpc.Outcome, error) {
					if c.Group == 7 {
						return shardrpc.Unproved, dropped
					}
					return others, nil
				}
			}
			m.board.holders[at].unanswered.picks, m.board.holders[at].Hurry = []pick{{Shard: s, group: 7}}, true
			h.lose(s)
			says(shardrpc.Missing, shardrpc.ErrBusy)
			w.round()

			h.shards[s], m.board.holders[at].Alert = 8<<20, 0
			says(shardrpc.Missing, refusal)
			w.round()

			says(shardrpc.Proved, nil)
			w.pass(30 * time.Hour)
			if !m.board.knows(at, s) {
				t.Fatalf("%+v", w.of(m, h))
			}

			m.auditor.Peers = script.Peers // it was mended
			w.round()
			if got := w.of(m, h); got.Missing != 0 || anyDoubts(w, h) {
				t.Errorf("after mending: %+v", got)
			}
		})
	}
}

// A holder leaves other shards out of each inventory, and does not answer for them until the next round.
// Doubts about them do not crowd out the shard that it has dropped.
func TestInventedDoubtsHideNoLoss(t *testing.T) {
	for name, silence := range map[string]error{"excused": nil, "silent": rpc.ErrTimeout} {
		t.Run(name, func(t *testing.T) {
			const rounds, each = 8, 2 * shardrpc.MaxChallenges
			w := newWorld(t, 2, 1, rounds*each+3, 1<<20)
			w.round()
			h, m := w.holders[1], w.members[0]
			at, all := place{w.vault.ID, h.key.Public()}, h.any(rounds*each+3)
			gone := all[rounds*each:]
			h.drop(gone...)
			m.auditor.Samples, m.board.holders[at].Hurry = 0, true
			m.auditor.Peers = &scripted{m.auditor.Peers, at.node, func(_ shardrpc.Challenge, truth shardrpc.Outcome) (shardrpc.Outcome, error) {
				if truth == shardrpc.Missing {
					return shardrpc.Unproved, silence
				}
				return truth, nil
			}}
			for some := range slices.Chunk(all[:rounds*each], each) {
				h.lose(some...)
				w.round()
				for _, s := range some {
					h.shards[s] = 1 << 20
				}
			}
			for _, s := range gone { // they are drawn once
				m.board.holders[at].unanswered.picks = append(m.board.holders[at].unanswered.picks, pick{Shard: s})
			}
			w.round()
			w.now = w.now.Add(w.rules.RepairAfter)
			w.rounds(2)
			if got := m.missing(w, h); !slices.Equal(got, gone) {
				t.Errorf("%d of %d are found: %+v", len(got), len(gone), w.of(m, h))
			}
		})
	}
}

// A holder cannot raise a doubt at no cost by proving a shard, leaving it out of the inventory, and denying it.
func TestProofCancelsNoAdmission(t *testing.T) {
	w := newWorld(t, 2, 1, 1, 1<<20)
	w.round()
	h, m := w.holders[1], w.members[0]
	at, s := place{w.vault.ID, h.key.Public()}, h.any(1)[0]
	m.auditor.Samples, m.board.holders[at].Hurry = 0, true
	m.board.holders[at].unanswered.picks = []pick{{Shard: s}}
	m.auditor.Peers = &scripted{m.auditor.Peers, at.node, func(_ shardrpc.Challenge, truth shardrpc.Outcome) (shardrpc.Outcome, error) {
		h.lose(s)
		return truth, nil
	}}
	w.round()
	if !m.board.knows(at, s) {
		t.Errorf("%+v", w.of(m, h))
	}
}

// A member that cannot read its descriptors asks nothing, and vouches for nothing.
func TestRoundWithoutDescriptorsProvesNothing(t *testing.T) {
	w := newWorld(t, 2, 1, 10, 1<<20)
	w.round()
	h, m := w.holders[1], w.members[0]
	before := w.of(m, h).Proof
	w.vault.Shard = func(custody.Shard) (ident.CID, int64, error) { return ident.CID{}, 0, errors.New("bad disk") }
	w.pass(26 * time.Hour)
	if got := w.of(m, h); before.IsZero() || !got.Proof.Equal(before) {
		t.Errorf("proved at %v, and then %+v", before, got)
	}
}
