//go:build slow

package replica

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/poll"
	"holdfast/vault/index"
)

// laterPlacement is a member's receipt for one shard that it got at a time.
func laterPlacement(t *testing.T, v *ledgertest.Vault, at time.Time) ledger.Placement {
	t.Helper()
	m := v.Members[0]
	receipt, err := ledger.SignReceipt(m.Vote, ledger.Receipt{
		Vault: v.ID(), Charter: v.Charter.CID(), Device: m.Node.Public(), Node: m.Node.Public(), Time: ledger.Millis(at), Until: ledger.Millis(at.AddDate(1, 0, 0)),
		Shards: []ledger.ReceiptShard{{Segment: ident.SumDagCBOR([]byte("s")), Index: 1, Shard: ident.SumRaw([]byte("shard"))}},
	})
	if err != nil {
		t.Fatal(err)
	}
	return ledger.Placement{V: 1, Receipt: receipt, Cert: m.Certificate}
}

// What a member shows of moves is verified. One that verifies nowhere ends its turn, and
// one that is too early by this machine's clock is asked for again when it is not.
func TestPagesOfMoves(t *testing.T) {
	c := newCachedLane(t, 1)
	s := c.open()
	defer c.close(s)
	warnings := 0
	s.Options.Warn = func(string) { warnings++ }
	m := s.charter.Members[0]
	good, late := laterPlacement(t, c.vault, ledgertest.Start()), laterPlacement(t, c.vault, ledgertest.Start().Add(2*ledger.ClockSkew))
	forged := good
	forged.Receipt.Object = append(slices.Clone(good.Receipt.Object), 0)
	for _, step := range []struct {
		what  string
		list  []ledger.Placement
		next  int64 // that the member says
		known int64 // and that is kept
		ok    bool
		moves int
	}{
		{"nothing verifies", []ledger.Placement{forged, forged}, 5, 5, false, 0},
		{"too early", []ledger.Placement{good, late}, 9, 5, false, 1},
		{"some verifies", []ledger.Placement{forged, good}, 12, 12, true, 1},
	} {
		err := s.takePageOfMoves(m, movesPage{list: step.list, next: ledger.MovesCursor{Next: step.next}}, 1)
		moves := 0
		for range s.Index.Moves() {
			moves++
		}
		if (err == nil) != step.ok || s.movesKnown(m).Next != step.known || moves != step.moves {
			t.Errorf("%s: %v, known up to %d, %d moves", step.what, err, s.movesKnown(m).Next, moves)
		}
	}
	if warnings != 2 {
		t.Errorf("%d warnings for two pages", warnings)
	}
}

// One member that shows receipts which others do not count moves nothing.
func TestMovesOfOneMember(t *testing.T) {
	c := newCachedLane(t, 1)
	s := c.open()
	defer c.close(s)
	list := []ledger.Placement{laterPlacement(t, c.vault, ledgertest.Start())}
	for i, want := range []int{0, 0, 1, 1} {
		m := s.charter.Members[i/2] // each shows it twice
		if err := s.takePageOfMoves(m, movesPage{list: list, next: ledger.MovesCursor{Next: int64(i + 1)}}, 2); err != nil {
			t.Fatal(err)
		}
		moves := 0
		for range s.Index.Moves() {
			moves++
		}
		if moves != want {
			t.Errorf("step %d: %d moves, not %d", i, moves, want)
		}
	}
}

// All that one member shows in a Sync has one end, however many pages it has and however slowly it
// answers; what has come by then stays.
func TestMovesHaveAnEnd(t *testing.T) {
	c := newCachedLane(t, 1)
	s := c.open()
	defer c.close(s)
	page := movesPage{list: []ledger.Placement{laterPlacement(t, c.vault, ledgertest.Start())}, next: ledger.MovesCursor{Next: 1}}
	var ends []time.Time
	news, err := s.takeMovesOf(t.Context(), poll.Answer[movesPage]{Member: s.charter.Members[0], Value: page, Err: nil}, 1, func(ctx context.Context, _ ledger.Member, from ledger.MovesCursor) (movesPage, error) {
		end, ok := ctx.Deadline()
		if !ok {
			t.Fatal("it is waited for without end")
		}
		if ends = append(ends, end); len(ends) == 3 {
			return movesPage{}, context.DeadlineExceeded
		}
		return movesPage{list: page.list, next: ledger.MovesCursor{Next: from.Next + 1}}, nil
	})
	if !news || !errors.Is(err, context.DeadlineExceeded) || s.movesKnown(s.charter.Members[0]).Next != 3 {
		t.Errorf("%v, %v, known up to %d", news, err, s.movesKnown(s.charter.Members[0]).Next)
	}
	if len(slices.Compact(ends)) != 1 || time.Until(ends[0]) > movesLimit {
		t.Errorf("it has until %v", ends)
	}
}

// An index that is begun anew between a question and its answer, as where an entry turns out to be
// void, is told of all that was moved, and not only of what is new: else old shards would be looked
// for where they were years ago.
func TestRenewedIndexKnowsOldMoves(t *testing.T) {
	c := newCachedLane(t, 1)
	s := c.open()
	defer c.close(s)
	m := s.charter.Members[0]
	shown := []ledger.Placement{laterPlacement(t, c.vault, ledgertest.Start()), laterPlacement(t, c.vault, ledgertest.Start().Add(time.Second))}
	ask := func(_ context.Context, _ ledger.Member, from ledger.MovesCursor) (movesPage, error) {
		return movesPage{list: shown[from.Next:], next: ledger.MovesCursor{Next: int64(len(shown))}, from: from}, nil
	}
	if err := s.takePageOfMoves(m, movesPage{list: shown[:1], next: ledger.MovesCursor{Next: 1}}, 1); err != nil {
		t.Fatal(err)
	}
	page, _ := ask(t.Context(), m, s.movesKnown(m))
	if err := s.renewIndex(); err != nil {
		t.Fatal(err)
	}
	if _, err := s.takeMovesOf(t.Context(), poll.Answer[movesPage]{Member: m, Value: page, Err: nil}, 1, ask); err != nil {
		t.Fatal(err)
	}
	names := namesOf(s.sortMoves(shown[:1]).good)
	told, err := s.Index.Tell(m.Node, names, 2)
	if err != nil || !told[names[0]] {
		t.Errorf("the index does not know the first move: %v", err)
	}
}

// A machine that reads a long list of moves for the first time has no room for all that wait for a second
// member. It asks for them again: else it would look for those shards at dead holders for ever.
func TestMovesWithoutRoomAreAskedForAgain(t *testing.T) {
	c := newCachedLane(t, 1)
	s := c.open()
	defer c.close(s)
	onDisk := s.Index
	s.Index = index.Mem(s.Device())
	defer func() { s.Index = onDisk }()
	first, second := s.charter.Members[0], s.charter.Members[1]
	earlier := make([]ident.CID, index.MaxTold)
	for i := range earlier {
		earlier[i] = ident.NewCID(ident.DagCBOR, [32]byte{byte(i), byte(i >> 8), byte(i >> 16)})
	}
	if _, err := s.Index.Tell(first.Node, earlier, 2); err != nil {
		t.Fatal(err)
	}
	late, later := laterPlacement(t, c.vault, ledgertest.Start()), laterPlacement(t, c.vault, ledgertest.Start().Add(time.Second))
	read := func(m ledger.Member, shown ...ledger.Placement) {
		ask := func(_ context.Context, _ ledger.Member, from ledger.MovesCursor) (movesPage, error) {
			end := min(from.Next+1, int64(len(shown)))
			return movesPage{list: shown[from.Next:end], next: ledger.MovesCursor{Next: end}, from: from}, nil
		}
		page, _ := ask(t.Context(), m, s.movesKnown(m))
		if _, err := s.takeMovesOf(t.Context(), poll.Answer[movesPage]{Member: m, Value: page}, 2, ask); err != nil {
			t.Fatal(err)
		}
	}
	read(second, later)
	read(first, late, later)
	if known, _, _ := s.Index.Segment(ident.SumDagCBOR([]byte("s"))); len(known.Moves) != 1 {
		t.Errorf("%d moves are known from the page behind the one without room", len(known.Moves))
	}
	read(second, later, late)
	read(first, late, later)
	names := namesOf(s.sortMoves([]ledger.Placement{late}).good)
	told, err := s.Index.Tell(second.Node, names, 2)
	if err != nil || !told[names[0]] || s.movesKnown(first).Next != 2 {
		t.Errorf("a move that two members show does not count: known up to %d, %v", s.movesKnown(first).Next, err)
	}
}

// A repair made while a change of charter was interrupted is dated after the successor's entry. It
// counts once f+1 members show it, however few answer.
func TestMovesDuringAnInterruptedChange(t *testing.T) {
	c := newCachedLane(t, 1)
	s := c.open()
	defer c.close(s)
	later := ledgertest.Start().AddDate(0, 0, 3)
	s.Options.Now = func() time.Time { return later }
	page := movesPage{list: []ledger.Placement{laterPlacement(t, c.vault, later)}}
	owner := c.vault.OwnerLane()
	var err error
	if s.chain, err = s.chain.Append(c.vault.Succeed(owner, c.vault.Next(func(*ledger.Charter) {}), false, owner)); err != nil {
		t.Fatal(err)
	}
	s.charter.Members = ledgertest.NewVault("f is 1", 4).Charter.Members
	for want, m := range s.charter.Members[:2] {
		err := s.takePageOfMoves(m, page, 1)
		moves := 0
		for range s.Index.Moves() {
			moves++
		}
		if err != nil || moves != want {
			t.Errorf("shown by %d members: %d moves, want %d: %v", want+1, moves, want, err)
		}
	}
}

// A receipt does not name its operator, so a member can show an honest node's receipt with a
// certificate of its own. The honest members' word does not count for that.
func TestMembersMustAgreeOnTheOperator(t *testing.T) {
	c := newCachedLane(t, 1)
	s := c.open()
	defer c.close(s)
	holder := c.vault.Members[0]
	holder.Node = ledgertest.Key("second node")
	described := holder.Describe()
	receipt := ledger.Receipt{
		Vault: c.vault.ID(), Charter: c.vault.Charter.CID(), Device: described.Node, Node: described.Node,
		Time: ledger.Millis(ledgertest.Start()), Until: ledger.Millis(ledgertest.Start().AddDate(1, 0, 0)),
		Shards: []ledger.ReceiptShard{{Segment: ident.SumDagCBOR([]byte("s")), Index: 1, Shard: ident.SumRaw([]byte("shard"))}},
	}
	signed, err := ledger.SignReceipt(holder.Vote, receipt)
	if err != nil {
		t.Fatal(err)
	}
	for i, operator := range []ident.PrivateKey{holder.Operator, c.vault.Members[1].Operator, holder.Operator} {
		cert, err := ledger.SignNodeCertificate(operator, described)
		if err != nil {
			t.Fatal(err)
		}
		teller := ledger.Member{Node: ident.PublicKey{byte(i + 1)}}
		if err := s.takePageOfMoves(teller, movesPage{list: []ledger.Placement{{V: 1, Receipt: signed, Cert: cert}}}, 2); err != nil {
			t.Fatal(err)
		}
	}
	var operators []ident.PublicKey
	for move := range s.Index.Moves() {
		operators = append(operators, move.Operator)
	}
	if !slices.Equal(operators, []ident.PublicKey{described.Operator}) {
		t.Errorf("the shard is with %v, not with %v alone", operators, described.Operator)
	}
}
