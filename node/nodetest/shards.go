package nodetest

import (
	"bytes"
	"context"
	"errors"
	"io"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/book"
	"holdfast/node/volume"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
	"holdfast/store/storetest"
)

// WantRefused tries every method of a session.
func (b *Bench) WantRefused(s *Session, g storetest.Segment, want error) {
	b.T.Helper()
	ctx := b.T.Context()
	_, has := s.Has(ctx, []shardrpc.Ref{Ref(g, 0)})
	_, get := s.Get(ctx, Ref(g, 0))
	_, receipt := s.Receipt(ctx, Nonce, []shardrpc.Ref{Ref(g, 0)})
	_, info := s.Info(ctx)
	for what, err := range map[string]error{
		"put": Put(ctx, s, Nonce, g, 1), "put again": Put(ctx, s, Nonce, g, 0), "get": get, "has": has, "receipt": receipt, "info": info,
		"slice": s.Slice(ctx, Ref(g, 0), io.Discard, 0, 1),
	} {
		if !errors.Is(err, want) {
			b.T.Errorf("%s: %v; want %v", what, err, want)
		}
	}
}

// Nonce is the nonce of the commit in which MustPut stores shards.
var Nonce = shardrpc.Nonce{7}

// Segment returns a segment coded 2/4 whose content depends on the seed.
func Segment(t testing.TB, size int, seed uint64) storetest.Segment {
	t.Helper()
	return storetest.NewSegment(t, erasure.Code{K: 2, N: 4}, size, seed)
}

// Ref names row i of a segment.
func Ref(s storetest.Segment, i int) shardrpc.Ref { return shardrpc.Ref{Segment: s.CID, Index: i} }

// Put stores row i of a segment.
func Put(ctx context.Context, s shardrpc.Session, n shardrpc.Nonce, g storetest.Segment, i int) error {
	return s.Put(ctx, n, i, g.Descriptor, bytes.NewReader(g.Rows[i]))
}

// MustPut stores row i of a segment and returns its key.
func (b *Bench) MustPut(s shardrpc.Session, g storetest.Segment, i int) store.Key {
	b.T.Helper()
	if err := Put(b.T.Context(), s, Nonce, g, i); err != nil {
		b.T.Fatal(err)
	}
	return g.Key(b.Vault.ID(), i)
}

// Has reports whether a shard is on the shelf.
func (b *Bench) Has(k store.Key) bool {
	b.T.Helper()
	_, err := b.Stores().Shelf.Stat(b.T.Context(), k)
	if err != nil && !volume.IsAbsent(err) {
		b.T.Fatal(err)
	}
	return err == nil
}

// Record returns what the book has of a shard.
func (b *Bench) Record(k store.Key) (book.Record, bool) {
	b.T.Helper()
	r, known, err := b.Stores().Book.Get(k)
	if err != nil {
		b.T.Fatal(err)
	}
	return r, known
}

// ReadAll reads row i of a segment.
func ReadAll(s *Session, g storetest.Segment, i int) ([]byte, error) {
	p, err := s.Get(context.Background(), Ref(g, i))
	if err != nil {
		return nil, err
	}
	defer p.Close()
	var out bytes.Buffer
	_, err = p.WriteTo(&out)
	return out.Bytes(), err
}

// ReaderFunc adapts a function to io.Reader.
type ReaderFunc func(p []byte) (int, error)

func (f ReaderFunc) Read(p []byte) (int, error) { return f(p) }

// DeviceA is the key of a device that is not enrolled.
var DeviceA = ledgertest.Key("a").Public()

// WantShard checks that row 0 of a segment is served intact.
func (b *Bench) WantShard(s *Session, g storetest.Segment) {
	b.T.Helper()
	if p, err := ReadAll(s, g, 0); err != nil || !bytes.Equal(p, g.Rows[0]) {
		b.T.Errorf("read: %d bytes, %v", len(p), err)
	}
}

// Key returns the key of a segment's row 0 in the bench's vault.
func (b *Bench) Key(segment ident.CID) store.Key {
	return store.Key{Vault: b.Vault.ID(), Segment: segment, Index: 0}
}

// Challenge asks for one group of a shard of a segment.
func Challenge(g storetest.Segment, i int, group int64) shardrpc.Challenge {
	return shardrpc.Challenge{Ref: Ref(g, i), Group: group, Shard: g.Parsed.Shards[i], Size: g.Parsed.RowSize()}
}

// Receipt asks for a receipt and verifies it.
func Receipt(t *testing.T, b *Bench, s *Session, n shardrpc.Nonce, refs ...shardrpc.Ref) (ledger.Receipt, error) {
	t.Helper()
	signed, err := s.Receipt(t.Context(), n, refs)
	if err != nil {
		return ledger.Receipt{}, err
	}
	r, err := ledger.VerifyReceipt(signed, b.Me.Vote.Public(), b.Vault.ID())
	if err != nil {
		t.Fatal(err)
	}
	return r, nil
}

// StewardSession is a member's node, in a vault whose members say these states of every
// segment.
func (b *Bench) StewardSession(states ...ledger.State) *Session {
	b.T.Helper()
	b.Shelf.Segments.Witnesses = &FakeWitnesses{Vault: b.Vault, Says: b.Say(states...)}
	s, err := b.Open(b.Vault.Members[2].Node.Public(), shardrpc.Credential{Charter: b.Vault.Signed})
	must(b.T, err)
	return s
}
