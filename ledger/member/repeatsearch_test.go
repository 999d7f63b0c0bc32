package member_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/ledgertest"
)

// A holder loses shards, signs for them again at any time that members accept, and hands them to
// fresh nodes of its own; as a member it also tells that all of this counts. In whatever order,
// each loss stays with the node at which it was found, until one honest receipt repairs it.
func TestRepeatingHolderIsReplaced(t *testing.T) {
	t.Parallel()
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { playRepeats(t, rand.New(rand.NewPCG(seed, 1))) })
	}
}

func playRepeats(t *testing.T, random *rand.Rand) {
	w := newWorld(t, 5)
	lane := w.device("laptop")
	s := withThree(lane, 4)
	w.run(lane, s)
	store, liar, heir := w.stores[0], w.vault.Members[1], w.vault.Members[4]
	segments, lost := namesOf(s), map[ident.CID]bool{}
	var rows []int
	for _, id := range segments {
		rows = append(rows, slices.Index(places(store, w.id(), id), liar.Node.Public()))
	}
	holder := func(i int) ident.PublicKey { return places(store, w.id(), segments[i])[rows[i]] }
	// Findings belong to a node, and it is the heir's turn.
	left := func(seg custody.Segment, by ident.PublicKey, _ time.Time) []int {
		i := slices.Index(segments, seg.CID)
		if lost[seg.CID] && holder(i) == liar.Node.Public() && by != liar.Operator.Public() {
			return rows[i : i+1]
		}
		return nil
	}
	for step := range 60 {
		i := random.IntN(len(segments))
		before, named := holder(i), shard(s, i, rows[i])
		switch move := random.IntN(10); {
		case move == 0:
			lost[segments[i]] = true
		case move == 1 && lost[segments[i]]:
			mustNot(t, store.AddPlacement(w.id(), w.moved(4, 0, named), heir.Certificate, left))
			if holder(i) != heir.Node.Public() {
				t.Fatalf("step %d: the repair of segment %d does not count", step, i)
			}
		default:
			node, at := liar, -time.Duration(1+random.Int64N(int64(ledger.OldestLater/time.Second)-1))*time.Second
			if lost[segments[i]] { // what it signed ahead of the clock before the loss has expired by now
				at += ledger.OldestLater
				at = min(at, ledger.ClockSkew)
			}
			if random.IntN(3) == 0 {
				node = freshNode(liar, step)
			}
			receipt := w.receiptOf(node, at, named)
			// Refusals are expected; only their effect is judged.
			if random.IntN(2) == 0 {
				_ = store.AddPlacement(w.id(), receipt, node.Certificate, left)
			} else {
				_ = store.AdoptPlacement(w.id(), ledger.Placement{V: 1, Receipt: receipt, Cert: node.Certificate}, liar.Operator.Public(), left)
			}
			if holder(i) != before {
				t.Fatalf("step %d: the liar has moved its shard of segment %d out of turn", step, i)
			}
		}
	}
}

// freshNode returns another node of a member's operator.
func freshNode(m ledgertest.Member, i int) ledgertest.Member {
	described := m.Describe()
	m.Node, m.Vote = ledgertest.Key(fmt.Sprint("fresh node ", i)), ledgertest.Key(fmt.Sprint("fresh vote ", i))
	described.Node, described.Vote = m.Node.Public(), m.Vote.Public()
	m.Certificate = must(ledger.SignNodeCertificate(m.Operator, described))
	return m
}
