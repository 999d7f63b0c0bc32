package member_test

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// everyRow finds every shard lost.
func everyRow(s custody.Segment, _ ident.PublicKey, _ time.Time) (rows []int) {
	for i := range s.Held {
		rows = append(rows, i)
	}
	return rows
}

// Whoever is admitted and signs for the shards of others moves none of them, however old the
// receipt claims to be, and whatever f members tell of it.
func TestStrangersTakeNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 5) // f = 1
	lane := w.device("laptop")
	s := withThree(lane, 1)
	w.run(lane, s)
	thief, store := w.vault.Members[4], w.stores[0]
	before := places(store, w.id(), namesOf(s)[0])
	for row := range 3 {
		now, old := w.moved(4, 0, shard(s, 0, row)), w.moved(4, -3*time.Hour, shard(s, 0, row))
		wantErr(t, store.AddPlacement(w.id(), now, thief.Certificate, nil), member.ErrKept)
		wantErr(t, store.AddPlacement(w.id(), old, thief.Certificate, everyRow), ledger.ErrReceipt)
		for range 3 { // one liar is one, however often it tells
			l := ledger.Placement{V: 1, Receipt: old, Cert: thief.Certificate}
			wantErr(t, store.AdoptPlacement(w.id(), l, thief.Operator.Public(), nil), member.ErrKept)
		}
	}
	if after := places(store, w.id(), namesOf(s)[0]); !equalKeys(before, after) {
		t.Errorf("with %v, not %v", after, before)
	}
}

func equalKeys(a, b []ident.PublicKey) bool {
	for i := range a {
		if a[i] != b[i] {
			return false
		}
	}
	return len(a) == len(b)
}

// placedAt asks a member about one shard.
func (w *world) placedAt(i int, s ledgertest.Step, row int) ledger.PlacedShard {
	w.t.Helper()
	asked := []ledger.ShardName{{Segment: namesOf(s)[0], Index: int64(row)}}
	a, err := ledger.VerifyPlaced(must(w.stores[i].Placed(w.id(), [16]byte{1}, asked)), w.vault.Charter, w.vault.Charter.Members[i], [16]byte{1}, asked)
	mustNot(w.t, err)
	return a.Shards[0]
}

// A member that was away counts what f+1 others count, since it heard of it, and does not say
// that it has found it itself; one that has found it says so. Both survive a restart.
func TestSinceWhenAPlacementCounts(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 5)
	lane := w.device("laptop")
	s := withThree(lane, 1)
	w.run(lane, s)
	receipt, holder := w.moved(4, -time.Hour/2, shard(s, 0, 0)), w.vault.Members[4]
	mustNot(t, w.stores[0].AddPlacement(w.id(), receipt, holder.Certificate, everyRow))
	l := ledger.Placement{V: 1, Receipt: receipt, Cert: holder.Certificate}
	wantErr(t, w.stores[1].AdoptPlacement(w.id(), l, w.vault.Members[0].Operator.Public(), nil), member.ErrKept)
	wantErr(t, w.stores[1].AdoptPlacement(w.id(), l, ledgertest.Key("no member").Public(), nil), ledger.ErrNotMember)
	mustNot(t, w.stores[1].AdoptPlacement(w.id(), l, w.vault.Members[2].Operator.Public(), nil))
	for i, found := range []bool{true, false} {
		for range 2 {
			got := w.placedAt(i, s, 0)
			if got.Node != holder.Node.Public() || got.Time != ledger.Millis(ledgertest.Start()) || got.Found != found {
				t.Errorf("member %d: %+v", i, got)
			}
			w.reopen(i)
		}
	}
}

// Where a shard has moved is told by those, too, whom a successor has left out: as many of them as it
// took while they were members.
func TestFormerMembersTellWhatHasMoved(t *testing.T) {
	t.Parallel()
	g := newGuarded(t) // f = 1
	lane := g.device("laptop")
	s := withThree(lane, 1)
	g.run(lane, s)
	holder, store, former := g.vault.Members[3], g.stores[2], g.vault.Members
	l := ledger.Placement{V: 1, Receipt: g.moved(3, 0, shard(s, 0, 0)), Cert: holder.Certificate}
	next := g.vault.Next(func(c *ledger.Charter) { c.Members = c.Members[2:] })
	mustNot(t, store.Adopt(g.id(), ident.PublicKey{}, g.vault.Succeed(g.owner, next, true, lane)))
	wantErr(t, store.AdoptPlacement(g.id(), l, former[0].Operator.Public(), nil), member.ErrKept)
	wantErr(t, store.AdoptPlacement(g.id(), l, ledgertest.Key("no member").Public(), nil), ledger.ErrNotMember)
	mustNot(t, store.AdoptPlacement(g.id(), l, former[1].Operator.Public(), nil))
	if now := places(store, g.id(), namesOf(s)[0]); now[0] != holder.Node.Public() {
		t.Errorf("the shard is with %v", now)
	}
}

// Former members may all lie. They move no shard of a later snapshot, even with a backdated receipt,
// and none by a receipt under a later charter.
func TestFormerMembersMoveNothingOfToday(t *testing.T) {
	t.Parallel()
	g := newGuarded(t) // f = 1
	lane := g.device("laptop")
	old := withThree(lane, 1)
	g.run(lane, old)
	store, former, first := g.stores[2], g.vault.Members, g.vault.Charter
	next := g.vault.Next(func(c *ledger.Charter) { c.Members = c.Members[2:] })
	mustNot(t, store.Adopt(g.id(), ident.PublicKey{}, g.vault.Succeed(g.owner, next, true, lane)))
	later := lane.Finish(lane.Commit("later", 1))
	mustNot(t, store.Adopt(g.id(), ident.PublicKey{}, g.vault.Link(later)))

	claim := func(holder ledgertest.Member, charter ident.CID, s ledgertest.Step, row int) {
		t.Helper()
		before, when := places(store, g.id(), namesOf(s)[0]), ledger.Millis(ledgertest.Start())
		receipt := must(ledger.SignReceipt(holder.Vote, ledger.Receipt{
			Vault: g.id(), Charter: charter, Device: ledgertest.Key("laptop").Public(), Node: holder.Node.Public(),
			Shards: []ledger.ReceiptShard{shard(s, 0, row)}, Time: when, Until: when + 8*24*3600*1000,
		}))
		for _, m := range former[:2] {
			wantErr(t, store.AdoptPlacement(g.id(), ledger.Placement{V: 1, Receipt: receipt, Cert: holder.Certificate}, m.Operator.Public(), nil), member.ErrKept)
		}
		if after := places(store, g.id(), namesOf(s)[0]); !equalKeys(before, after) {
			t.Errorf("with %v, not %v", after, before)
		}
	}
	claim(former[0], first.CID(), later, 2)
	claim(former[3], g.vault.Charter.CID(), old, 0)
}

// A liar that repeats an honest member's receipt, with a certificate of its own for that node, is no
// second witness: the shard would count toward the liar's share, for good.
func TestWitnessesAgreeOnTheOperator(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 5) // f = 1
	lane := w.device("laptop")
	s := withThree(lane, 1)
	w.run(lane, s)
	store, holder, liar := w.stores[0], w.vault.Members[4], w.vault.Members[1]
	c := must(ledger.VerifyNodeCertificate(holder.Certificate))
	holder.Node = ledgertest.Key("second node")
	c.Node = holder.Node.Public()
	receipt := w.receiptOf(holder, 0, shard(s, 0, 0))
	told := func(by, certifier ledgertest.Member) error {
		l := ledger.Placement{V: 1, Receipt: receipt, Cert: must(ledger.SignNodeCertificate(certifier.Operator, c))}
		return store.AdoptPlacement(w.id(), l, by.Operator.Public(), nil)
	}
	wantErr(t, told(w.vault.Members[2], holder), member.ErrKept)
	wantErr(t, told(liar, liar), member.ErrKept)
	mustNot(t, told(w.vault.Members[3], holder))
	if now := places(store, w.id(), namesOf(s)[0]); now[0] != c.Node {
		t.Errorf("the shard is with %v", now)
	}
}

// A lying member puts a row on an honest node, keeps the receipt until that node has erased the
// surplus copy, and tells it once the real holder drains. The row must stay with that holder.
func TestWithheldReceiptEmptiesNoHolder(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 5) // f = 1
	lane := w.device("laptop")
	s := withThree(lane, 1)
	w.run(lane, s)
	const month = 30 * 24 * time.Hour
	store, liar, other := w.stores[1], w.vault.Members[3], w.vault.Members[4]
	told := func(by ledgertest.Member) error {
		l := ledger.Placement{V: 1, Receipt: w.moved(4, -month, shard(s, 0, 0)), Cert: other.Certificate}
		return store.AdoptPlacement(w.id(), l, by.Operator.Public(), everyRow)
	}
	before := w.placedAt(1, s, 0)
	for range 2 {
		wantErr(t, told(liar), member.ErrKept)
	}
	if after := w.placedAt(1, s, 0); after != before {
		t.Fatalf("on one member's word: %+v, want %+v", after, before)
	}
	mustNot(t, told(w.vault.Members[2]))
	if got := w.placedAt(1, s, 0); got.Node != other.Node.Public() || !got.Found {
		t.Errorf("on the word of f+1: %+v", got)
	}
}

// A liar gives each member another receipt of one repair, just before it is too old. Members must
// still come to share one, so the age of a repeat does not matter.
func TestOldRepeatUnitesMembers(t *testing.T) {
	t.Parallel()
	c := newCourt(t)
	s := withThree(c.lane, 1)
	c.run(c.lane, s)
	store, holder := c.stores[0], c.vault.Members[3]
	mustNot(t, store.AddPlacement(c.id(), c.moved(3, -ledger.OldestLater, shard(s, 0, 0)), holder.Certificate, everyRow))
	c.wait(day)
	again := ledger.Placement{V: 1, Receipt: c.moved(3, 0, shard(s, 0, 0)), Cert: holder.Certificate}
	mustNot(t, store.AdoptPlacement(c.id(), again, c.vault.Members[1].Operator.Public(), nil))
}

// A shard moves, and a lying member has its former holder sign for it once more. A member that learns
// of the segment later, and not yet of the move, must not become the second witness of that receipt.
func TestNewcomerUndoesNoMove(t *testing.T) {
	t.Parallel()
	for name, signed := range map[string]time.Duration{"kept back": day + time.Minute, "fresh": 30 * day} {
		t.Run(name, func(t *testing.T) {
			c := newCourt(t) // f = 1
			s := withThree(c.lane, 1)
			c.run(c.lane, s, 0, 1, 2)
			former, liar, next := c.vault.Members[0], c.vault.Members[2], c.vault.Members[3]
			c.wait(day)
			move := c.moved(3, day, shard(s, 0, 0))
			for _, store := range c.stores[:3] {
				mustNot(t, store.AddPlacement(c.id(), move, next.Certificate, everyRow))
			}
			c.wait(29 * day)
			newcomer := c.stores[3]
			mustNot(t, newcomer.Adopt(c.id(), ident.PublicKey{}, c.vault.Link(s)))

			again := ledger.Placement{V: 1, Receipt: c.moved(0, signed, shard(s, 0, 0)), Cert: former.Certificate}
			_ = newcomer.AdoptPlacement(c.id(), again, liar.Operator.Public(), nil)
			wantErr(t, c.stores[1].AdoptPlacement(c.id(), again, liar.Operator.Public(), nil), member.ErrKept)
			for _, l := range must(newcomer.Placements(c.id(), []ident.CID{namesOf(s)[0]})) {
				_ = c.stores[1].AdoptPlacement(c.id(), l, next.Operator.Public(), nil)
			}
			mustNot(t, tell(newcomer, c.vault, move, next.Certificate))
			for _, i := range []int{1, 3} {
				if got := c.placedAt(i, s, 0); got.Node != next.Node.Public() {
					t.Errorf("member %d places the shard with %v", i, got.Node)
				}
			}
			c.wait(day)
			mustNot(t, newcomer.AddPlacement(c.id(), c.moved(3, 31*day, shard(s, 0, 0)), next.Certificate, nil))
		})
	}
}

// The same receipt is told to a member that was away for the move, or that joined days ago and has
// heard only of older ones. No two members need it to agree, so that member must not count it.
func TestAbsentMemberUndoesNoMove(t *testing.T) {
	t.Parallel()
	for name, joined := range map[string]bool{"away": false, "slow newcomer": true} {
		t.Run(name, func(t *testing.T) {
			c := newCourt(t) // f = 1
			s := withThree(c.lane, 1)
			c.run(c.lane, s, 0, 1, 2)
			former, liar, next, absent := c.vault.Members[0], c.vault.Members[2], c.vault.Members[3], c.stores[3]
			if joined {
				c.wait(day)
			}
			mustNot(t, absent.Adopt(c.id(), ident.PublicKey{}, c.vault.Link(s)))
			if joined {
				mustNot(t, tell(absent, c.vault, c.moved(0, time.Minute, shard(s, 0, 0)), former.Certificate))
			} else {
				c.wait(day)
			}
			move := c.moved(3, day, shard(s, 0, 0))
			for _, store := range c.stores[:3] {
				mustNot(t, store.AddPlacement(c.id(), move, next.Certificate, everyRow))
			}
			c.wait(2 * day)
			again := ledger.Placement{V: 1, Receipt: c.moved(0, 3*day, shard(s, 0, 0)), Cert: former.Certificate}
			_ = absent.AddPlacement(c.id(), again.Receipt, again.Cert, nil)
			c.wait(30 * day)
			_ = absent.AdoptPlacement(c.id(), again, liar.Operator.Public(), nil)
			for _, l := range must(absent.Placements(c.id(), []ident.CID{namesOf(s)[0]})) {
				_ = c.stores[1].AdoptPlacement(c.id(), l, next.Operator.Public(), nil)
			}
			_ = c.stores[1].AdoptPlacement(c.id(), again, liar.Operator.Public(), nil)
			mustNot(t, tell(absent, c.vault, move, next.Certificate))
			for _, i := range []int{1, 3} {
				if got := c.placedAt(i, s, 0); got.Node != next.Node.Public() {
					t.Errorf("member %d places the shard with %v", i, got.Node)
				}
			}
		})
	}
}
