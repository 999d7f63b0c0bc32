//go:build slow

package catchup

import (
	"context"
	"slices"
	"strconv"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/nodetest"
)

// With a stolen device, a former quorum has given a member other entries below the start. It signs all the same.
func TestFalsePastKeepsNoMemberOut(t *testing.T) {
	t.Parallel()
	for name, genuine := range map[string]int{"whole lane": 0, "last entry": 2} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCouple(t)
			must(t, c.puller.runOnce(t.Context()))
			v, thief := c.Away.Vault, *c.Lane
			var segments []ident.CID
			for i := range 4 {
				step := c.Lane.Snapshot(strconv.Itoa(i), 1)
				c.Adopt(c.There, c.Lane, step)
				segments = append(segments, step.Segments()...)
				if i < genuine {
					c.Adopt(c.Away, &thief, step)
				} else if i < 3 { // it brings the segment of the next true entry
					c.Adopt(c.Away, &thief, thief.Snapshot(strconv.Itoa(i+1), 1))
				}
			}
			link := v.Succeed(c.Owner, v.Next(nil), false, c.Lane)
			for _, b := range []*nodetest.Bench{c.There, c.Away} {
				must(t, b.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, link))
			}
			for range 2 {
				must(t, c.puller.runOnce(t.Context()))
			}
			c.wantEqual()
			if _, err := c.Away.Ledgers.Heads(t.Context(), v.ID(), [16]byte{}); err != nil {
				t.Error(err)
			}
			m, err := c.Away.Stores().Member.Custody(v.ID())
			must(t, err)
			for i, id := range segments {
				if _, known := m.Find(id); !known {
					t.Errorf("segment %d is not in custody", i)
				}
			}
		})
	}
}

// twoPasts shows a false lane that ends in a conflict, and the true one to whoever asks for all of it.
type twoPasts struct {
	Peer
	forged []ledger.Link
	height int
}

func (p twoPasts) Links(ctx context.Context, vault ident.CID, lane ident.PublicKey, from int64, limit int) (page [][]byte, err error) {
	if limit == p.height || from > int64(len(p.forged)) {
		return p.Peer.Links(ctx, vault, lane, from, limit)
	}
	for _, l := range p.forged[from-1:] {
		l.Body = nil
		encoded, err := l.Encode()
		if err != nil {
			return nil, err
		}
		page = append(page, encoded)
	}
	return page, nil
}

func (p twoPasts) Body(ctx context.Context, vault, body ident.CID) ([]byte, error) {
	if i := slices.IndexFunc(p.forged, func(l ledger.Link) bool { return ident.SumDagCBOR(l.Body) == body }); i >= 0 {
		return p.forged[i].Body, nil
	}
	return p.Peer.Body(ctx, vault, body)
}

// The member that is asked first fills each run with false entries, and has them taken back for the next.
func TestFalsePastUsesUpNoRun(t *testing.T) {
	t.Parallel()
	const height, perRun = 5, 3
	c := newCouple(t)
	must(t, c.puller.runOnce(t.Context()))
	v, thief, liar := c.Away.Vault, *c.Lane, twoPasts{Peer: c.peer, height: height}
	for i := range height {
		c.Adopt(c.There, c.Lane, c.Lane.Snapshot(strconv.Itoa(i), 1))
	}
	for i := range perRun - 1 {
		step := thief.Snapshot("false "+strconv.Itoa(i), 1)
		liar.forged = append(liar.forged, v.Link(step))
		thief.Advance(step)
	}
	link := v.Succeed(c.Owner, v.Next(nil), false, c.Lane)
	for _, b := range []*nodetest.Bench{c.There, c.Away} {
		must(t, b.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, link))
	}
	first, honest := ledger.Member{Node: thief.Key.Public()}, ledger.Member{Node: c.There.Me.Node.Public()}
	c.puller.At = func(node ident.PublicKey) Peer {
		if node == first.Node {
			return liar
		}
		return c.peer
	}
	for range height {
		run := &vaultPull{Puller: c.puller, vault: v.ID(), left: perRun, silent: map[ident.PublicKey]bool{}, took: map[ident.PublicKey]time.Duration{}}
		run.fromAll(t.Context(), ledger.Charter{Members: []ledger.Member{first, honest}}, func(ctx context.Context, m ledger.Member) error {
			return run.mendedLane(ctx, m, thief.Key.Public())
		})
	}
	if _, err := c.Away.Ledgers.Heads(t.Context(), v.ID(), [16]byte{}); err != nil {
		t.Error(err)
	}
}
