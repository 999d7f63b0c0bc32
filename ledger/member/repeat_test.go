package member_test

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// The newest receipt wins. A holder that signs again for a shard that it has lost, with a time
// ahead of the clock, must not outdate the receipt of the repair.
func TestRepeatedReceiptsBlockNoRepair(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 5)
	lane := w.device("laptop")
	s := withThree(lane, 2)
	w.run(lane, s)
	store, liar, heir := w.stores[0], w.vault.Members[1], w.vault.Members[4]
	row := w.rowOf(s, liar)
	again := w.moved(1, ledger.ClockSkew, shard(s, 0, row))
	mustNot(t, store.AddPlacement(w.id(), again, liar.Certificate, everyRow))
	told := ledger.Placement{V: 1, Receipt: again, Cert: liar.Certificate}
	wantErr(t, store.AdoptPlacement(w.id(), told, liar.Operator.Public(), everyRow), member.ErrKept)
	mixed := w.moved(1, ledger.ClockSkew, ordered(shard(s, 0, row), shard(s, 1, 3))...)
	wantErr(t, store.AddPlacement(w.id(), mixed, liar.Certificate, everyRow), member.ErrKept)

	mustNot(t, store.AddPlacement(w.id(), w.moved(4, 0, shard(s, 0, row)), heir.Certificate, everyRow))
	if got := w.placedAt(0, s, row); got.Node != heir.Node.Public() {
		t.Errorf("the repaired shard is with %v, not with %v", got.Node, heir.Node.Public())
	}
}

// The previous holder erases its copy on the members' own findings. Signing again must not
// turn what a member has only heard into such a finding.
func TestRepeatedReceiptIsNoFinding(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 5)
	lane := w.device("laptop")
	s := withThree(lane, 1)
	w.run(lane, s)
	store, thief := w.stores[0], w.vault.Members[4]
	told := ledger.Placement{V: 1, Receipt: w.moved(4, 0, shard(s, 0, 0)), Cert: thief.Certificate}
	wantErr(t, store.AdoptPlacement(w.id(), told, w.vault.Members[3].Operator.Public(), nil), member.ErrKept)
	mustNot(t, store.AdoptPlacement(w.id(), told, thief.Operator.Public(), nil))
	mustNot(t, store.AddPlacement(w.id(), w.moved(4, time.Minute, shard(s, 0, 0)), thief.Certificate, nil))
	if got := w.placedAt(0, s, 0); got.Node != thief.Node.Public() || got.Found {
		t.Errorf("%+v", got)
	}
}

// Members may count different receipts of one repair. Readers need f+1 that count the same.
func TestRepeatedReceiptUnitesMembers(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 5)
	lane := w.device("laptop")
	s := withThree(lane, 1)
	w.run(lane, s)
	store, cert, again := w.stores[0], w.vault.Members[4].Certificate, w.moved(4, time.Minute, shard(s, 0, 0))
	mustNot(t, store.AddPlacement(w.id(), w.moved(4, 0, shard(s, 0, 0)), cert, everyRow))
	mustNot(t, store.AddPlacement(w.id(), again, cert, nil))
	if got := must(store.Placements(w.id(), []ident.CID{namesOf(s)[0]})); len(got) != 1 || got[0].Receipt.CID() != again.CID() || !w.placedAt(0, s, 0).Found {
		t.Errorf("the second receipt does not count as the first did: %d placements", len(got))
	}
}

// Audit findings belong to a node. An operator must not shed them by signing its shards over to
// a fresh node: that takes a loss or a drain and its turn, as any other move does.
func TestMovesWithinAnOperatorTakeTurns(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 5)
	lane := w.device("laptop")
	s := withThree(lane, 1)
	w.run(lane, s)
	store, first := w.stores[0], w.vault.Members[1]
	row, second := w.rowOf(s, first), first
	second.Node, second.Vote = ledgertest.Key("second node"), ledgertest.Key("second vote")
	described := first.Describe()
	described.Node, described.Vote = second.Node.Public(), second.Vote.Public()
	cert := must(ledger.SignNodeCertificate(first.Operator, described))
	receipt := w.receiptOf(second, 0, shard(s, 0, row))

	wantErr(t, store.AddPlacement(w.id(), receipt, cert, nil), member.ErrKept)
	if got := w.placedAt(0, s, row); got.Node != first.Node.Public() {
		t.Errorf("out of turn, the shard is with %v", got.Node)
	}
	mustNot(t, store.AddPlacement(w.id(), receipt, cert, everyRow))
	if got := w.placedAt(0, s, row); got.Node != second.Node.Public() {
		t.Errorf("in turn, the shard is with %v", got.Node)
	}
}

// rowOf returns the row of a snapshot's first segment that a member holds.
func (w *world) rowOf(s ledgertest.Step, m ledgertest.Member) int {
	for row, node := range places(w.stores[0], w.id(), namesOf(s)[0]) {
		if node == m.Node.Public() {
			return row
		}
	}
	w.t.Fatal("the member holds no row")
	return -1
}

// ordered returns shards of two segments in the order of a receipt.
func ordered(a, b ledger.ReceiptShard) []ledger.ReceiptShard {
	if a.Segment.Compare(b.Segment) > 0 {
		a, b = b, a
	}
	return []ledger.ReceiptShard{a, b}
}
