//go:build slow

package shardserver_test

import (
	"bytes"
	"errors"
	"io"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/book"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/p2p/shardrpc"
	"holdfast/p2p/shardrpc/shardrpctest"
)

// The suite of all holders.
func TestHolder(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	shardrpctest.TestHolder(t, func(t *testing.T) shardrpctest.Subject {
		b := nodetest.NewBench(t, 4)
		// The suite compares the node's clock with its own.
		b.Clock.Set(time.Now())
		s := b.Session()
		return shardrpctest.Subject{
			Holder: shardrpc.Local(s), Vault: b.Vault.ID(), Device: s.Peer, Node: b.Me.Node.Public(), Vote: b.Me.Vote.Public(),
		}
	})
}

func TestDeviceQuota(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	device := ledgertest.Key("device")
	g := nodetest.Segment(t, 400_000, 1)
	row := int64(len(g.Rows[0]))
	grant := b.Grant(b.Vault.Owner, b.Vault.Signed, device.Public(), func(g *ledger.Grant) { g.Quota = 2*row + row/2 })
	s, err := b.Open(device.Public(), shardrpc.Credential{Charter: b.Vault.Signed, Grant: grant})
	must(t, err)
	for _, i := range []int{0, 1, 0, 1} { // the same again is not counted again
		b.MustPut(s, g, i)
	}
	if err := nodetest.Put(t.Context(), s, nodetest.Nonce, g, 2); !errors.Is(err, shardrpc.ErrQuota) {
		t.Error("above the quota:", err)
	}
	if b.Has(g.Key(b.Vault.ID(), 2)) {
		t.Error("what was refused is kept")
	}
	info, err := s.Info(t.Context())
	if err != nil || info.Used != 2*row || info.Quota != 2*row+row/2 {
		t.Errorf("info %+v, %v", info, err)
	}
	other := b.Session() // the same device with a grant without a quota
	b.MustPut(other, g, 2)
}

func TestVaultQuota(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	g := nodetest.Segment(t, 400_000, 1)
	b.Shelf.Policy = nodetest.Policy(t, nodeconfig.Config{VaultQuota: int64(len(g.Rows[0]))}, b.Clock.Now)
	b.MustPut(b.Session(), g, 0)
	key, cred := b.Device("another", ledger.Append)
	s, err := b.Open(key.Public(), cred)
	must(t, err)
	if err := nodetest.Put(t.Context(), s, nodetest.Nonce, g, 1); !errors.Is(err, shardrpc.ErrQuota) {
		t.Error("above the vault's quota:", err)
	}
}

func TestReceiptSaysWhatIsKept(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	s, g := b.Session(), nodetest.Segment(t, 100_000, 1)
	for i := range 3 {
		b.MustPut(s, g, i)
	}
	b.Clock.Advance(time.Hour)
	r, err := nodetest.Receipt(t, b, s, nodetest.Nonce, nodetest.Ref(g, 2), nodetest.Ref(g, 0), nodetest.Ref(g, 2))
	must(t, err)
	want := []ledger.ReceiptShard{{Segment: g.CID, Index: 0, Shard: g.Parsed.Shards[0]}, {Segment: g.CID, Index: 2, Shard: g.Parsed.Shards[2]}}
	if len(r.Shards) != 2 || r.Shards[0] != want[0] || r.Shards[1] != want[1] {
		t.Errorf("shards %+v", r.Shards)
	}
	if r.Device != s.Peer || r.Node != b.Me.Node.Public() || r.Charter != b.Vault.ID() || r.Nonce != nodetest.Nonce ||
		r.Time != ledger.Millis(b.Clock.Now()) || r.Until != ledger.Millis(b.Clock.Now().Add(book.ReceiptHold)) {
		t.Errorf("%+v", r)
	}
	for i := range 3 {
		if rec, _ := b.Record(g.Key(b.Vault.ID(), i)); rec.Until < r.Until {
			t.Errorf("shard %d is kept until %d", i, rec.Until)
		}
	}
}

// One row for each reason why a receipt is refused, or not.
func TestReceiptRefusals(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	s, g := b.Session(), nodetest.Segment(t, 100_000, 1)
	b.MustPut(s, g, 0)
	key, cred := b.Device("another", ledger.Full)
	other, err := b.Open(key.Public(), cred)
	must(t, err)
	none := shardrpc.Nonce{}
	for name, c := range map[string]struct {
		s    *nodetest.Session
		n    shardrpc.Nonce
		refs []shardrpc.Ref
		want error
	}{
		"put in this commit":                    {s, nodetest.Nonce, []shardrpc.Ref{nodetest.Ref(g, 0)}, nil},
		"put in another commit":                 {s, shardrpc.Nonce{8}, []shardrpc.Ref{nodetest.Ref(g, 0)}, shardrpc.ErrNotFound},
		"put by another device":                 {other, nodetest.Nonce, []shardrpc.Ref{nodetest.Ref(g, 0)}, shardrpc.ErrNotFound},
		"later, by whoever put it":              {s, none, []shardrpc.Ref{nodetest.Ref(g, 0)}, nil},
		"later, by another device":              {other, none, []shardrpc.Ref{nodetest.Ref(g, 0)}, nil},
		"not here":                              {s, nodetest.Nonce, []shardrpc.Ref{nodetest.Ref(g, 1)}, shardrpc.ErrNotFound},
		"one of two not here":                   {s, none, []shardrpc.Ref{nodetest.Ref(g, 0), nodetest.Ref(g, 1)}, shardrpc.ErrNotFound},
		"an index that the segment cannot have": {s, none, []shardrpc.Ref{nodetest.Ref(g, 9)}, shardrpc.ErrNotFound},
	} {
		if _, err := nodetest.Receipt(t, b, c.s, c.n, c.refs...); !errors.Is(err, c.want) {
			t.Errorf("%s: %v; want %v", name, err, c.want)
		}
	}
}

// A crash between put and book: the shard is on the shelf and nobody's. Whoever asks
// first for a receipt gets it, and another commit of the vault does not.
func TestReceiptAfterCrash(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	s, g := b.Session(), nodetest.Segment(t, 100_000, 1)
	k := g.Key(b.Vault.ID(), 0)
	must(t, b.Stores().Shelf.Put(t.Context(), k, g.Descriptor, bytes.NewReader(g.Rows[0])))
	_, err := nodetest.Receipt(t, b, s, nodetest.Nonce, nodetest.Ref(g, 0))
	must(t, err)
	if r, known := b.Record(k); !known || r.Device != s.Peer || r.Nonce != nodetest.Nonce {
		t.Errorf("%+v, %v", r, known)
	}
	if _, err := nodetest.Receipt(t, b, s, shardrpc.Nonce{9}, nodetest.Ref(g, 0)); !errors.Is(err, shardrpc.ErrNotFound) {
		t.Error(err)
	}
}

// A shard that turns out to be bad when its receipt is asked for gets none.
func TestNoReceiptForWhatIsGone(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	s, g := b.Session(), nodetest.Segment(t, 100_000, 1)
	k := b.MustPut(s, g, 0)
	must(t, b.Stores().Shelf.Remove(t.Context(), k))
	if _, err := nodetest.Receipt(t, b, s, nodetest.Nonce, nodetest.Ref(g, 0)); !errors.Is(err, shardrpc.ErrNotFound) {
		t.Error(err)
	}
}

// What is moved is counted by direction and by what it is moved for.
func TestTransfersAreCounted(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	s, g := b.Session(), nodetest.Segment(t, 100_000, 1)
	row := len(g.Rows[0])
	b.MustPut(s, g, 0)
	b.WantShard(s, g)
	must(t, s.Slice(t.Context(), nodetest.Ref(g, 0), io.Discard, 0, 100))
	member, err := b.Open(b.Vault.Members[1].Node.Public(), shardrpc.Credential{Charter: b.Vault.Signed})
	must(t, err)
	b.WantShard(member, g)
	moved := map[string]int64{}
	for _, c := range b.Throttle.Status().Classes {
		moved["in "+c.Class], moved["out "+c.Class] = c.In, c.Out
	}
	if moved["in put"] != int64(row) || moved["out repair"] != int64(row) || moved["out get"] < int64(row+100) || moved["out audit"] != 0 || len(moved) != 10 {
		t.Errorf("%v for rows of %d bytes", moved, row)
	}
}

func TestABareRangeIsExactlyTheBytes(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	s, g := b.Session(), nodetest.Segment(t, 800_000, 1)
	key, row := b.MustPut(s, g, 3), g.Rows[3]
	bare, ref, size := s.Session.(shardrpc.BareSession), shardrpc.Ref{Segment: key.Segment, Index: 3}, int64(len(row))
	var got bytes.Buffer
	if err := bare.Bare(t.Context(), ref, &got, 7, size-7); err != nil || !bytes.Equal(got.Bytes(), row[7:]) {
		t.Errorf("%d bytes came: %v", got.Len(), err)
	}
	if err := bare.Bare(t.Context(), ref, &got, 8, size-7); !errors.Is(err, shardrpc.ErrRange) {
		t.Error("beyond the payload:", err)
	}
}
