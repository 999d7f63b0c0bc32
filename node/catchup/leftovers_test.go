//go:build slow

package catchup

import (
	"context"
	"errors"
	"maps"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
	"holdfast/node/members"
	"holdfast/node/nodetest"
	"holdfast/p2p/ledgerrpc"
)

// parted is a vault of four with a snapshot of two segments. Members 0 and 1 are honest, 2 lies, and 3 is new.
// Row 0 is with member 0 by the body, and member 3 has room for it.
type parted struct {
	t       *testing.T
	vault   *ledgertest.Vault
	lane    *ledgertest.Lane
	honest  []*nodetest.Bench
	fresh   *nodetest.Bench
	puller  *Puller
	peers   map[ident.PublicKey]Peer
	shards  []ledger.ReceiptShard // row 0 of each segment
	asked   atomic.Int64          // questions for placements to honest members
	pages   atomic.Int64          // of moves that they gave
	down    atomic.Bool           // member 1 gives no placements
	between func()                // before each answer of moves
}

func newParted(t *testing.T) *parted {
	v := ledgertest.NewVault("parted", 4)
	p := &parted{t: t, vault: v, peers: map[ident.PublicKey]Peer{}, between: func() {}}
	p.honest = []*nodetest.Bench{nodetest.NewBenchOf(t, t.TempDir(), v, 0), nodetest.NewBenchOf(t, t.TempDir(), v, 1)}
	p.fresh = nodetest.NewBenchOf(t, t.TempDir(), v, 3)
	device, cred := p.fresh.Device("device", ledger.Full)
	enrol, lane := v.OwnerLane().Enrol(cred.Grant), v.Lane(device)
	k := lane.Commit("one", 2)
	k.Holders = k.Holders[:3]
	for _, s := range k.Body.Segments {
		s.Placement[3] = ledger.Nowhere
	}
	k.Promise(lane)
	step := lane.Finish(k)
	for _, b := range append(p.honest[:2:2], p.fresh) {
		_, err := b.Ledgers.Accept(t.Context(), v.Signed)
		must(t, err)
		must(t, b.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, v.Link(enrol)))
		must(t, b.Stores().Member.Adopt(v.ID(), ident.PublicKey{}, v.Link(step)))
		p.peers[b.Me.Node.Public()] = partedPeer{b.Ledgers, p, b == p.honest[1]}
	}
	lane.Advance(step)
	p.lane = lane
	effect, err := ledger.ReadEffect(v.Charter, step.Entry, step.Body)
	must(t, err)
	for _, s := range effect.Segments {
		p.shards = append(p.shards, ledger.ReceiptShard{Segment: s.CID, Shard: s.Descriptor.Shards[0]})
	}
	p.lie(&liar{})
	p.restart()
	return p
}

func (p *parted) lie(l *liar) { p.peers[p.vault.Members[2].Node.Public()] = l }

func (p *parted) restart() {
	b := p.fresh
	p.puller = NewPuller(PullerConfig{
		Volume: b.Volume, Own: b.Ledgers, Takeover: b.Takeover, Unread: &unreadLog{}, Lost: &members.LostVotes{},
		Node: b.Me.Node.Public(), Now: b.Clock.Now, Log: b.Log, At: func(node ident.PublicKey) Peer { return p.peers[node] },
	})
}

func (p *parted) wait(d time.Duration) {
	for _, b := range append(p.honest[:2:2], p.fresh) {
		b.Clock.Advance(d)
	}
}

func (p *parted) run() { must(p.t, p.puller.runOnce(p.t.Context())) }

// sign returns a member's new receipt.
func (p *parted) sign(m int, shards ...ledger.ReceiptShard) ledgerrpc.Placement {
	p.wait(time.Second)
	holder, now := p.vault.Members[m], p.fresh.Clock.Now()
	receipt, err := ledger.SignReceipt(holder.Vote, ledger.Receipt{
		Vault: p.vault.ID(), Charter: p.vault.ID(), Device: holder.Node.Public(), Node: holder.Node.Public(),
		Time: ledger.Millis(now), Until: ledger.Millis(now.Add(8 * 24 * time.Hour)), Shards: shards,
	})
	must(p.t, err)
	return ledgerrpc.Placement{Receipt: receipt, Certificate: holder.Certificate}
}

// count has members count a placement.
func (p *parted) count(pl ledgerrpc.Placement, at ...*nodetest.Bench) {
	for _, b := range at {
		store := b.Stores().Member
		if err := store.AdoptPlacement(p.vault.ID(), placementOf(pl), p.vault.Members[0].Operator.Public(), nil); !errors.Is(err, member.ErrKept) {
			must(p.t, err)
		}
		must(p.t, store.AdoptPlacement(p.vault.ID(), placementOf(pl), p.vault.Members[1].Operator.Public(), nil))
	}
}

// repeat offers an honest member a new receipt of member 3.
func (p *parted) repeat(to int, shards ...ledger.ReceiptShard) {
	pl := p.sign(3, shards...)
	must(p.t, p.honest[to].Stores().Member.AddPlacement(p.vault.ID(), pl.Receipt, pl.Certificate, nil))
}

// split moves row 0 to member 3, and leaves the honest members with different receipts of that.
func (p *parted) split() {
	p.count(p.sign(3, p.shards...), p.honest...)
	p.wait(30 * 24 * time.Hour)
	p.repeat(0, p.shards...)
}

// want checks with which member the new one places row 0.
func (p *parted) want(holder int) {
	p.t.Helper()
	p.wantAt(p.fresh, holder)
}

func (p *parted) wantAt(b *nodetest.Bench, holder int) {
	p.t.Helper()
	m, err := b.Stores().Member.Custody(p.vault.ID())
	must(p.t, err)
	for i, sh := range p.shards {
		if s, _ := m.Find(sh.Segment); m.Holders()[s.Held[0]].Node != p.vault.Members[holder].Node.Public() {
			p.t.Errorf("the shard of segment %d is not placed with member %d", i, holder)
		}
	}
}

type partedPeer struct {
	Peer
	*parted
	second bool
}

// Heads stands in for a member's, which signs none after it has been shown votes that it did not cast.
func (partedPeer) Heads(context.Context, ident.CID, [16]byte) (ident.Signed, error) {
	return ident.Signed{}, nil
}

func (p partedPeer) Moves(ctx context.Context, vault ident.CID, from ledger.MovesCursor) ([]ledgerrpc.Placement, ledger.MovesCursor, error) {
	p.between()
	list, next, err := p.Peer.Moves(ctx, vault, from)
	if len(list) > 0 {
		p.pages.Add(1)
	}
	return list, next, err
}

func (p partedPeer) Placements(ctx context.Context, vault ident.CID, segments []ident.CID) ([]ledgerrpc.Placement, error) {
	if p.asked.Add(1); p.second && p.down.Load() || len(segments) > 1 { // the line is slow
		return nil, nodetest.ErrNoAnswer
	}
	return p.Peer.Placements(ctx, vault, segments)
}

// liar says that it counts some placements.
type liar struct {
	deafPeer
	counts  []ledgerrpc.Placement
	endless bool // it tells them without end, and hangs if asked about them
}

func (l *liar) Links(context.Context, ident.CID, ident.PublicKey, int64, int) ([][]byte, error) {
	return nil, nil
}

func (l *liar) Heads(context.Context, ident.CID, [16]byte) (ident.Signed, error) {
	return ident.Signed{}, nil
}

func (l *liar) Released(context.Context, ident.CID, int64, int) ([][]byte, error) { return nil, nil }
func (l *liar) Cases(context.Context, ident.CID, ident.CID) ([][]byte, error)     { return nil, nil }
func (l *liar) Confirmations(context.Context, ident.CID) ([]ident.Signed, error)  { return nil, nil }
func (l *liar) Drills(context.Context, ident.CID) ([]ident.Signed, error)         { return nil, nil }

func (l *liar) Moves(_ context.Context, _ ident.CID, from ledger.MovesCursor) ([]ledgerrpc.Placement, ledger.MovesCursor, error) {
	if from.Next > 0 && !l.endless {
		return nil, from, nil
	}
	return l.counts, ledger.MovesCursor{Store: [8]byte{1}, Next: from.Next + 1}, nil
}

func (l *liar) Placements(ctx context.Context, _ ident.CID, _ []ident.CID) ([]ledgerrpc.Placement, error) {
	if l.endless {
		<-ctx.Done()
	}
	return l.counts, nil
}

// A liar fetches repeats from the new holder, so that no two honest members count the same receipt.
func TestRepeatsHideNoMove(t *testing.T) {
	t.Parallel()
	for name, lie := range map[string]func(*parted){
		"once": func(*parted) {},
		"before every answer": func(p *parted) {
			p.between = func() {
				p.repeat(0, p.shards...)
				p.repeat(1, p.shards...)
			}
		},
		"grouped differently": func(p *parted) {
			p.repeat(1, p.shards[0])
			p.repeat(0, p.shards...)
			p.repeat(1, p.shards[1])
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newParted(t)
			p.split()
			lie(p)
			p.run()
			p.want(3)
		})
	}
}

func TestEqualReceiptsCostNoQuestion(t *testing.T) {
	t.Parallel()
	p := newParted(t)
	p.count(p.sign(3, p.shards...), p.honest...)
	for range 2 {
		p.run()
		p.restart()
	}
	if p.want(3); p.asked.Load() != 0 || p.pages.Load() != 2 {
		t.Errorf("%d questions and %d pages; want none and 2", p.asked.Load(), p.pages.Load())
	}
}

func TestLeftoversOutlastAnOutage(t *testing.T) {
	t.Parallel()
	for name, then := range map[string]func(*parted){"restart": (*parted).restart, "later": func(p *parted) { p.wait(pullEvery) }} {
		t.Run(name, func(t *testing.T) {
			p := newParted(t)
			p.split()
			p.down.Store(true)
			p.run()
			p.want(0)
			p.down.Store(false)
			then(p)
			p.run()
			p.want(3)
		})
	}
}

// What one member alone counts is asked about seldom, and in the end no more.
func TestLeftoversAreGivenUp(t *testing.T) {
	t.Parallel()
	p := newParted(t)
	p.count(p.sign(3, p.shards[0]), p.honest[0])
	for range reviewPasses + 2 {
		p.run()
		p.run()
		p.wait(reviewLongest)
	}
	p.restart()
	p.run()
	if p.want(0); p.asked.Load() != 2*reviewPasses {
		t.Errorf("%d questions to two members in %d passes", p.asked.Load(), reviewPasses)
	}
}

func TestJunkAndSilenceHideNoMove(t *testing.T) {
	t.Parallel()
	p := newParted(t)
	p.split()
	p.lie(&liar{counts: []ledgerrpc.Placement{p.sign(2, p.shards...)}, endless: true})
	p.puller.limit = 400 * time.Millisecond
	for range 20 { // a busy machine may need more than one
		p.run()
		if list, err := p.fresh.Stores().Member.Placements(p.vault.ID(), []ident.CID{p.shards[0].Segment}); err != nil || len(list) > 0 {
			break
		}
		p.wait(reviewLongest)
	}
	p.want(3)
}

// The liar tells a receipt that no honest member counts, and vouches for it.
func TestVouchingMovesNothingElse(t *testing.T) {
	t.Parallel()
	for name, lie := range map[string]func(*parted) ledgerrpc.Placement{
		"a shard that only the body places": func(p *parted) ledgerrpc.Placement { return p.sign(3, p.shards...) },
		"such a shard beside a moved one": func(p *parted) ledgerrpc.Placement {
			p.count(p.sign(3, p.shards[0]), p.honest[0])
			return p.sign(3, p.shards...)
		},
		"back to the body's holder": func(p *parted) ledgerrpc.Placement {
			p.count(p.sign(3, p.shards...), p.fresh)
			return p.sign(0, p.shards...)
		},
		"back over a move that the asker counts": func(p *parted) ledgerrpc.Placement {
			p.count(p.sign(3, p.shards...), p.honest...)
			p.count(p.sign(0, p.shards...), p.fresh)
			return p.sign(3, p.shards...)
		},
		"back over a move that the voucher counts": func(p *parted) ledgerrpc.Placement {
			p.count(p.sign(3, p.shards...), p.honest[0])
			p.count(p.sign(0, p.shards...), p.honest[0])
			return p.sign(3, p.shards...)
		},
		"back to the operator's other node": func(p *parted) ledgerrpc.Placement {
			p.count(p.sign(3, p.shards...), p.honest...)
			first := p.vault.Members[3]
			other := first
			other.Node = ledgertest.Key("other node")
			var err error
			other.Certificate, err = ledger.SignNodeCertificate(other.Operator, other.Describe())
			must(p.t, err)
			p.vault.Members[3] = other
			p.count(p.sign(3, p.shards...), p.fresh)
			p.vault.Members[3] = first
			return p.sign(3, p.shards...)
		},
		"a repeat of a lost shard beside a moved one": func(p *parted) ledgerrpc.Placement {
			p.count(p.sign(3, p.shards[0]), p.honest[0], p.fresh)
			p.count(p.sign(3, p.shards[1]), p.honest[0])
			must(p.t, p.fresh.Stores().Board.Lost(p.vault.ID(), p.vault.Members[3].Node.Public(), custody.Shard{Segment: p.shards[0].Segment}))
			return p.sign(3, p.shards...)
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newParted(t)
			pl := lie(p)
			p.lie(&liar{counts: []ledgerrpc.Placement{pl}})
			// Honest members tell nothing, but answer.
			for _, b := range p.honest {
				p.peers[b.Me.Node.Public()] = untelling{p.peers[b.Me.Node.Public()]}
			}
			p.run()
			counts, err := p.fresh.Stores().Member.Counts(p.vault.ID(), pl.Receipt.CID())
			if must(t, err); counts || p.asked.Load() == 0 {
				t.Errorf("it counts: %v, after %d questions", counts, p.asked.Load())
			}
		})
	}
}

// All honest members have counted a repair. At one, a repeat replaces its receipt, which lay before the former holder's last.
func TestRepeatOfARepairLetsNoNewcomerUndoIt(t *testing.T) {
	t.Parallel()
	p := newParted(t)
	p.count(p.sign(3, p.shards...), p.honest...)
	p.count(p.sign(0, p.shards...), p.honest...)
	p.lie(&liar{counts: []ledgerrpc.Placement{p.sign(3, p.shards...)}})
	repeat := p.sign(0, p.shards...)
	must(t, p.honest[0].Stores().Member.AddPlacement(p.vault.ID(), repeat.Receipt, repeat.Certificate, nil))
	peers := maps.Clone(p.peers)
	for _, b := range p.honest { // the liar's moves are reviewed first
		p.peers[b.Me.Node.Public()] = untelling{peers[b.Me.Node.Public()]}
	}
	p.run()
	p.peers = peers
	p.run()
	p.want(0)
}

// A quorum has counted a repair, while member 0 was away. At the asker, a repeat replaces its receipt. The former holder's
// last would change nothing there, but the asker would tell it to the member that has only the repair's.
func TestRepeatOfARepairLetsNoAskerUndoIt(t *testing.T) {
	t.Parallel()
	p := newParted(t)
	asker, other := p.fresh.Stores().Member, p.honest[1].Stores().Member
	repeat := func() {
		pl := p.sign(0, p.shards...)
		must(t, asker.AddPlacement(p.vault.ID(), pl.Receipt, pl.Certificate, nil))
	}
	p.count(p.sign(3, p.shards...), p.honest[0], p.honest[1], p.fresh)
	p.count(p.sign(0, p.shards...), p.honest[1], p.fresh)
	last := p.sign(3, p.shards...)
	p.lie(&liar{counts: []ledgerrpc.Placement{last}})
	repeat()
	p.run()
	repeat() // so that it is told after the former holder's
	tell := func(from int, list ...ledger.Placement) {
		for _, l := range list {
			if err := other.AdoptPlacement(p.vault.ID(), l, p.vault.Members[from].Operator.Public(), nil); !errors.Is(err, member.ErrKept) {
				must(t, err)
			}
		}
	}
	told, _, err := asker.Moves(p.vault.ID(), ledger.MovesCursor{})
	must(t, err)
	tell(2, placementOf(last))
	tell(3, told...)
	p.wantAt(p.honest[1], 0)
}

// The receipts of a move also name a shard that has moved on since.
func TestShardsThatMovedOnHideNoMove(t *testing.T) {
	t.Parallel()
	p := newParted(t)
	p.split()
	p.count(p.sign(0, p.shards[1]), p.honest[0], p.honest[1], p.fresh)
	p.run()
	p.shards = p.shards[:1]
	p.want(3)
}

// One honest member and the asker have missed a move. Two liars can neither undo it, even if one who knows it is
// silent, nor veto by showing it.
func TestMoveThatEnoughShowIsNotUndone(t *testing.T) {
	t.Parallel()
	c := newCouple(t)
	step := c.Lane.Snapshot("one", 1)
	c.Adopt(c.There, c.Lane, step)
	must(t, c.puller.runOnce(t.Context()))
	var signed []ledger.Placement // the shard's first move, its second, and the first holder's repeat
	for _, m := range []int{1, 2, 1} {
		c.There.Clock.Advance(time.Second)
		signed = append(signed, placementOf(c.MoveOf(step, m, 0)))
	}
	v, store := c.There.Vault, c.Away.Stores().Member
	chain, err := store.Chain(v.ID())
	must(t, err)
	r, _, err := chain.VerifyCounted(signed[2])
	must(t, err)
	adopt := func(known ...int) error { // how many of the receipts each member shows
		var answers []member.Shown
		for m, n := range known {
			answers = append(answers, member.NewShown(v.Members[m].Operator.Public(), r.Shards))
			for _, l := range signed[:n] {
				must(t, answers[m].Add(chain, l))
			}
		}
		return store.AdoptVouched(v.ID(), signed[2], answers[0].Operator, answers, nil)
	}
	for _, known := range [][]int{{1, 1, 1, 2, 2, 2}, {1, 1, 1, 2, 2}} {
		if err := adopt(known...); !errors.Is(err, member.ErrKept) {
			t.Fatalf("%v: %v; want %v", known, err, member.ErrKept)
		}
	}
	must(t, adopt(1, 1, 1, 1, 2, 2))
}

type untelling struct{ Peer }

func (untelling) Moves(_ context.Context, _ ident.CID, from ledger.MovesCursor) ([]ledgerrpc.Placement, ledger.MovesCursor, error) {
	return nil, from, nil
}

// A move that is passed over because its snapshot is slow to come counts once that is here.
func TestLateSnapshotHidesNoMove(t *testing.T) {
	t.Parallel()
	p := newParted(t)
	k := p.lane.Commit("two", 1)
	k.Holders, k.Body.Segments[0].Placement[3] = k.Holders[:3], ledger.Nowhere
	k.Promise(p.lane)
	step := p.lane.Finish(k)
	for _, b := range p.honest {
		must(t, b.Stores().Member.Adopt(p.vault.ID(), ident.PublicKey{}, p.vault.Link(step)))
	}
	effect, err := ledger.ReadEffect(p.vault.Charter, step.Entry, step.Body)
	must(t, err)
	p.shards = []ledger.ReceiptShard{{Segment: effect.Segments[0].CID, Shard: effect.Segments[0].Descriptor.Shards[0]}}
	p.count(p.sign(3, p.shards...), p.honest...)
	for range movesPatience {
		p.run()
	}
	must(t, p.fresh.Stores().Member.Adopt(p.vault.ID(), ident.PublicKey{}, p.vault.Link(step)))
	p.wait(time.Hour)
	p.run()
	p.want(3)
}
