//go:build slow

package backuprun

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/identity"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/rpc/pipenet"
	"holdfast/p2p/shardrpc"
	"holdfast/p2p/shardrpc/shardrpctest"
	"holdfast/snapshot"
	"holdfast/store"
	"holdfast/store/mem"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/check"
	"holdfast/vault/index"
	"holdfast/vault/local"
	"holdfast/vault/segments"
)

// showsMoves is a member that counts these later placements.
type showsMoves struct {
	*ledgerrpc.Member
	list []ledgerrpc.Placement
}

func (m showsMoves) Moves(_ context.Context, _ ident.CID, from ledger.MovesCursor) ([]ledgerrpc.Placement, ledger.MovesCursor, error) {
	return m.list[from.Next:], ledger.MovesCursor{Next: int64(len(m.list))}, nil
}

// A liar gives each honest member a receipt of another node of the operator whose turn it is. All count the
// move, and no client does. Operators 0 to 3 have the rows of a 2/4 segment at first; operator 4 is the liar.
func TestHiddenMovesStopNoRestore(t *testing.T) {
	t.Parallel()
	type move struct {
		row, to int
		hidden  bool
	}
	for name, c := range map[string]struct {
		moves []move
		left  []int // rows that can still be read
		stays []int // rows whose move the members discard
	}{
		"and the next repair is discarded":  {[]move{{0, 4, true}, {1, 0, false}, {2, 1, false}}, []int{1, 2}, nil},
		"and only a client counts its next": {[]move{{0, 4, true}, {1, 4, false}, {2, 1, true}}, []int{1, 2}, []int{1}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newMovedVault(t)
			for i, m := range c.moves {
				w.move(m.row, m.to, m.hidden, int64(i))
			}
			for _, row := range c.stays {
				w.holders[row] = nil
			}
			s := w.reopen(c.left)
			if _, err := s.Replica.Sync(t.Context()); err != nil {
				t.Fatal(err)
			}
			snap, err := s.Catalog.Resolve(t.Context(), "latest", catalog.Filter{})
			w.check(err)
			v, err := s.Catalog.Read(t.Context(), snap, nil)
			w.check(err)
			defer v.Close()
			var back bytes.Buffer
			if err := snapshot.Dump(t.Context(), v, snap.Info.Root, "/f", &back); err != nil || !bytes.Equal(back.Bytes(), w.data) {
				t.Errorf("%d of %d bytes came back: %v", back.Len(), len(w.data), err)
			}
		})
	}
}

// A full check reads what a restore reads, and counts no margin on it. What is gone stays lost.
func TestHiddenMovesAreNoLossForACheck(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	for lost, left := range [][]int{{1, 2}, {1}} {
		w := newMovedVault(t)
		w.move(0, 4, true, 0)
		w.move(1, 0, false, 1)
		w.move(2, 1, false, 2)
		s := w.reopen(left)
		_, err := s.Replica.Sync(t.Context())
		w.check(err)
		h, err := check.Run(t.Context(), s, check.Options{ReadData: 1, Trees: true})
		w.check(err)
		if len(h.Lost) != lost || len(h.Searched()) != 1-lost || h.Operators != -lost {
			t.Errorf("rows %v are left: %d lost, %d found, %d operators may fail", left, len(h.Lost), len(h.Searched()), h.Operators)
		}
	}
}

// movedVault has one snapshot, and a test says where the rows of its first segment go.
type movedVault struct {
	interrupted
	t        *testing.T
	s        *vault.Session
	data     []byte
	segments []index.Segment
	members  []ledger.Member // in the order of those rows
	shown    [5][]ledgerrpc.Placement
	holders  [4][]ident.PublicKey // of the rows that have moved
}

func (w *movedVault) check(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func newMovedVault(t *testing.T) *movedVault {
	w := &movedVault{interrupted: newMachineCoded(t, 5, erasure.Code{K: 2, N: 4}, func(local.Kit) error { return nil }), t: t, data: make([]byte, 10_000)}
	rand.Read(w.data)
	w.s = w.begin(t)
	_, err := Run(t.Context(), w.s, Backup{Name: "f", Stream: bytes.NewReader(w.data), Program: "test"})
	w.check(err)
	all, err := segments.OfLane(t.Context(), w.s.Replica, w.s.Replica.Device(), 1)
	w.check(err)
	w.segments, w.members = all.Segments, slices.Clone(w.s.Replica.Charter().Members)
	row := func(m ledger.Member) uint { return uint(slices.Index(w.segments[0].Nodes, m.Node)) }
	slices.SortFunc(w.members, func(a, b ledger.Member) int { return cmp.Compare(row(a), row(b)) })
	return w
}

// move has the honest members count a row with a node of an operator; if hidden, each with another.
func (w *movedVault) move(row, to int, hidden bool, ms int64) {
	operator, name, err := identity.ReadKeyFile(w.net.OperatorKey(w.members[to].Name), identity.OperatorKey)
	w.check(err)
	d, err := erasure.ParseDescriptor(w.segments[0].Descriptor)
	w.check(err)
	now := ledger.Millis(w.s.Replica.Options.Now()) + ms
	var p ledgerrpc.Placement
	for member := range 4 {
		if hidden || member == 0 {
			key := ledgertest.Key(fmt.Sprint("node ", to, member)).Public()
			vote := ledgertest.Key(fmt.Sprint("vote ", to, member))
			p.Certificate, err = ledger.SignNodeCertificate(operator, ledger.NodeCertificate{
				Network: w.s.Replica.Charter().Network, Operator: operator.Public(), Name: name, Node: key, Vote: vote.Public(),
				Zone: w.members[to].Zone, Serial: 1, Issued: now - 1000, Expires: now + 2*ledger.LeastHold.Milliseconds(),
			})
			w.check(err)
			p.Receipt, err = ledger.SignReceipt(vote, ledger.Receipt{
				Vault: w.s.Replica.Vault(), Charter: w.s.Replica.Charter().CID(), Device: w.members[4].Node, Node: key, Time: now, Until: now + ledger.LeastHold.Milliseconds(),
				Shards: []ledger.ReceiptShard{{Segment: w.segments[0].CID, Index: int64(row), Shard: d.Shards[row]}},
			})
			w.check(err)
			w.holders[row] = append(w.holders[row], key)
		}
		w.shown[member] = append(w.shown[member], p)
	}
}

// reopen returns a session whose members show the moves, and whose holders have only some rows of the first segment.
func (w *movedVault) reopen(left []int) *vault.Session {
	t, inside, shelves := w.t, pipenet.New(), map[ident.PublicKey]store.Shelf{}
	shelf := func(node ident.PublicKey) store.Shelf {
		if shelves[node] == nil {
			shelves[node] = mem.New(1 << 20)
			at := inside.Host(node)
			t.Cleanup(at.Close)
			shardrpc.Serve(at, &shardrpctest.Backend{Shelf: shelves[node], Node: node}, shardrpc.Limits{})
		}
		return shelves[node]
	}
	for i, seg := range w.segments {
		d, err := erasure.ParseDescriptor(seg.Descriptor)
		w.check(err)
		for row, node := range seg.Nodes {
			p, err := w.s.Replica.Holder(node).Get(t.Context(), shardrpc.Ref{Segment: seg.CID, Index: row}, d.Shards[row], d.RowSize(), nil)
			w.check(err)
			shelf(node)
			nodes := []ident.PublicKey{node}
			if i == 0 && w.holders[row] != nil {
				nodes = w.holders[row]
			}
			for _, node := range nodes {
				if at := shelf(node); i > 0 || slices.Contains(left, row) {
					w.check(at.Put(t.Context(), store.Key{Vault: w.s.Replica.Vault(), Segment: seg.CID, Index: row}, seg.Descriptor, bytes.NewReader(p)))
				}
			}
		}
	}
	w.check(w.s.Close())
	s, err := vault.Open(t.Context(), w.home, "shop", w.opts)
	w.check(err)
	t.Cleanup(func() { s.Close() })
	w.meetsWith(t, s, w.members, func(i int, truth *ledgerrpc.Member) everythingOf { return showsMoves{truth, w.shown[i]} })
	s.Replica.ShardClient.Close()
	s.Replica.ShardClient = shardrpc.NewClient(inside.Host(s.Replica.Device()), shardrpc.Limits{})
	return s
}
