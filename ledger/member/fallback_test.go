package member_test

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// With one operator more than shards, each that loses a shard takes over the next. The liar, who took
// the first, then has its own placement discarded. That must not undo the repairs that followed.
func TestDiscardedPlacementUndoesNoRepair(t *testing.T) {
	t.Parallel()
	const liar = 4
	t.Run("by a node beyond the limit", func(t *testing.T) {
		t.Parallel()
		w, s := withSpareOperator(t)
		w.takeOver(s, liar, 0, time.Second)
		w.takeOver(s, 0, 1, 2*time.Second)
		w.takeOver(s, 1, 2, 3*time.Second)

		next := w.vault.Members[liar]
		member.UseUpNodes(t, w.stores[0], w.id(), next.Operator.Public())
		described := next.Describe()
		next.Node, next.Vote = ledgertest.Key("one node more"), ledgertest.Key("one vote more")
		described.Node, described.Vote = next.Node.Public(), next.Vote.Public()
		cert := must(ledger.SignNodeCertificate(next.Operator, described))
		mustNot(t, w.stores[0].AddPlacement(w.id(), w.receiptOf(next, 4*time.Second, shard(s, 0, 0)), cert, everyRow))
		w.wantHolders(s, -1, 0, 1, 3)
	})
	t.Run("by a repeat", func(t *testing.T) {
		t.Parallel()
		w, s := withSpareOperator(t)
		cert := w.vault.Members[liar].Certificate
		// Two shards are lost at once. It offers the second to another member, which counts it and tells.
		w.takeOver(s, liar, 0, time.Second)
		mustNot(t, tell(w.stores[0], w.vault, w.moved(liar, 2*time.Second, shard(s, 0, 1)), cert))
		w.takeOver(s, 0, 2, 3*time.Second)
		w.wantHolders(s, liar, 1, 0, 3)

		mustNot(t, w.stores[0].AddPlacement(w.id(), w.moved(liar, 4*time.Second, shard(s, 0, 0)), cert, nil))
		w.wantHolders(s, -1, liar, 0, 3)
	})
}

// withSpareOperator returns one of five members, and a segment of 2/4 with the first four.
func withSpareOperator(t *testing.T) (*world, ledgertest.Step) {
	v := ledgertest.NewVault("member", 5)
	draft := v.Draft("spare")
	draft.Code = ledger.Code{K: 2, N: 4}
	v.Signed = must(ledger.SignCharter(v.Owner, draft))
	v.Charter = must(ledger.VerifyFirstCharter(v.Signed))
	w := &world{t: t, vault: v, owner: v.OwnerLane(), dirs: []string{t.TempDir()}}
	w.stores = []*member.Store{must(member.Open(config(w.dirs[0], v, 0)))} // the check in open knows no MaxNodes
	t.Cleanup(func() { w.stores[0].Close() })
	must(w.stores[0].Accept(v.Signed))
	lane := v.Lane(ledgertest.Key("laptop"))
	w.adopt(0, v.Link(w.owner.Enrol(v.Grant(lane.Key, ledger.Append))))
	s := lane.Snapshot("one", 1)
	w.adopt(0, v.Link(s))
	w.wantHolders(s, 0, 1, 2, 3)
	return w, s
}

// takeOver has member m take over a lost row of a snapshot's first segment.
func (w *world) takeOver(s ledgertest.Step, m, row int, at time.Duration) {
	w.t.Helper()
	mustNot(w.t, w.stores[0].AddPlacement(w.id(), w.moved(m, at, shard(s, 0, row)), w.vault.Members[m].Certificate, everyRow))
}

// wantHolders checks which members hold the rows of a snapshot's first segment; -1 is none.
func (w *world) wantHolders(s ledgertest.Step, members ...int) {
	w.t.Helper()
	for row, got := range places(w.stores[0], w.id(), namesOf(s)[0]) {
		var want ident.PublicKey
		if members[row] >= 0 {
			want = w.vault.Members[members[row]].Node.Public()
		}
		if got != want {
			w.t.Errorf("row %d is with %v, not with member %d", row, got, members[row])
		}
	}
}
