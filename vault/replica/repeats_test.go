//go:build slow

package replica

import (
	"context"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/poll"
	"holdfast/vault/index"
)

// movers are four members, of whom one may lie, with the moves that each shows.
type movers struct {
	t     *testing.T
	rep   *Replica
	vault *ledgertest.Vault
	shown map[ident.PublicKey][]ledger.Placement
	asked int
}

func newMovers(t *testing.T) *movers {
	t.Helper()
	c := newCachedLane(t, 1)
	m := &movers{t: t, rep: c.open(), vault: c.vault, shown: map[ident.PublicKey][]ledger.Placement{}}
	t.Cleanup(func() { c.close(m.rep) })
	m.rep.charter.Members = ledgertest.NewVault("f is 1", 4).Charter.Members
	return m
}

// show adds a receipt to a member's moves: a holder's, for shards of one segment, so many ms after the start.
func (m *movers) show(member, holder int, ms int64, shards ...int64) {
	m.t.Helper()
	h, at := m.vault.Members[holder], ledgertest.Start().Add(time.Duration(ms)*time.Millisecond)
	r := ledger.Receipt{
		Vault: m.vault.ID(), Charter: m.vault.Charter.CID(), Device: h.Node.Public(), Node: h.Node.Public(), Time: ledger.Millis(at), Until: ledger.Millis(at.AddDate(1, 0, 0)),
	}
	for _, i := range shards {
		r.Shards = append(r.Shards, ledger.ReceiptShard{Segment: ident.SumDagCBOR([]byte("s")), Index: i, Shard: ident.SumRaw([]byte{byte(i)})})
	}
	signed, err := ledger.SignReceipt(h.Vote, r)
	if err != nil {
		m.t.Fatal(err)
	}
	node := m.rep.charter.Members[member].Node
	m.shown[node] = append(m.shown[node], ledger.Placement{V: 1, Receipt: signed, Cert: h.Certificate})
}

func (m *movers) ask(_ context.Context, member ledger.Member, from ledger.MovesCursor) (movesPage, error) {
	m.asked++
	all := m.shown[member.Node]
	end := min(from.Next+1, int64(len(all)))
	return movesPage{list: all[from.Next:end], next: ledger.MovesCursor{Next: end}, from: from}, nil
}

// want reads all members, and compares the moves that count: shard, holder and time of each.
func (m *movers) want(what string, want ...[3]int64) {
	m.t.Helper()
	var answers []poll.Answer[movesPage]
	for _, member := range m.rep.charter.Members {
		page, _ := m.ask(m.t.Context(), member, m.rep.movesKnown(member))
		answers = append(answers, poll.Answer[movesPage]{Member: member, Value: page})
	}
	m.asked = 0
	m.rep.takeMoves(m.t.Context(), answers, m.ask)
	var got [][3]int64
	for move, err := range m.rep.Index.Moves() {
		if err != nil {
			m.t.Fatal(err)
		}
		holder := slices.IndexFunc(m.vault.Members, func(h ledgertest.Member) bool { return h.Node.Public() == move.Node })
		got = append(got, [3]int64{int64(move.Shard), int64(holder), move.Time - ledger.Millis(ledgertest.Start())})
	}
	slices.SortFunc(got, func(a, b [3]int64) int { return slices.Compare(a[:], b[:]) })
	if !slices.Equal(got, want) {
		m.t.Errorf("%s: moves %v, want %v", what, got, want)
	}
}

// A liar has given each honest member another receipt for the same move. Member 3 is the liar.
func TestRepeatsHideNoMoveFromAClient(t *testing.T) {
	t.Parallel()
	m := newMovers(t)
	m.show(0, 0, 10, 1, 2)
	m.show(3, 1, 99, 1)
	m.want("one member for each holder")
	m.show(1, 0, 9, 1)
	m.show(1, 0, 11, 2)
	m.want("two that group the shards differently", [3]int64{1, 0, 9}, [3]int64{2, 0, 10})
	m.show(3, 0, 100, 1)
	m.want("a newer receipt that only the liar shows", [3]int64{1, 0, 10}, [3]int64{2, 0, 10})
	if m.want("nothing new", [3]int64{1, 0, 10}, [3]int64{2, 0, 10}); m.asked != 0 {
		t.Errorf("%d more questions without news", m.asked)
	}
}

// Repeats that were replaced stay among the receipts that wait, until there is no room for more.
func TestRepeatsWithoutRoomHideNoMove(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	m := newMovers(t)
	onDisk := m.rep.Index
	m.rep.Index = index.Mem(m.rep.Device())
	defer func() { m.rep.Index = onDisk }()
	earlier := make([]ident.CID, index.MaxTold)
	for i := range earlier {
		earlier[i] = ident.NewCID(ident.DagCBOR, [32]byte{byte(i), byte(i >> 8), byte(i >> 16)})
	}
	if _, err := m.rep.Index.Tell(m.rep.charter.Members[0].Node, earlier, 2); err != nil {
		t.Fatal(err)
	}
	m.show(0, 0, 10, 1)
	m.show(1, 0, 11, 1)
	m.want("the first move", [3]int64{1, 0, 10})
	m.show(0, 1, 20, 2)
	m.show(1, 1, 21, 2)
	m.want("a later one", [3]int64{1, 0, 10}, [3]int64{2, 1, 20})
}

func TestMovesThatAgreeAreReadOnce(t *testing.T) {
	t.Parallel()
	m := newMovers(t)
	for member := range 4 {
		m.show(member, 0, 10, 1)
	}
	if m.want("all show one receipt", [3]int64{1, 0, 10}); m.asked != 4 {
		t.Errorf("%d more questions, want one for the end of each list", m.asked)
	}
}

// A liar has given an honest member so many receipts of its own that a client has no room for more.
func TestManyRepeatsHideNoMove(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	m := newMovers(t)
	x := m.rep.Index
	m.rep.Index = index.Mem(ident.PublicKey{})
	defer func() { m.rep.Index = x }()
	moves := make([]index.Move, index.MaxShown)
	name := ident.SumDagCBOR(nil)
	for i := range moves {
		moves[i] = index.Move{Segment: name, Operator: ident.PublicKey{byte(i >> 16), byte(i >> 8), byte(i)}, Receipt: name}
	}
	if _, _, err := m.rep.Index.Show(m.rep.charter.Members[0].Node, nil, moves, 2); err != nil {
		t.Fatal(err)
	}
	m.show(0, 0, 10, 1)
	m.show(1, 0, 9, 1)
	m.want("no room for the first member")
	m.want("it is read again", [3]int64{1, 0, 9})
}
