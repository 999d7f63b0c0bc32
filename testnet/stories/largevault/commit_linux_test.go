//go:build slow

package largevault

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault"
)

// commit makes one entry in the stored format, as a backup does. It ends a segment after a number of chunks and
// not of bytes, and signs the holders' receipts with their keys. The members vote on it as on any other.
type commit struct {
	session   *vault.Session
	seats     []seat // shard i goes to seats[i]
	shelf     shelf
	coder     *erasure.Coder
	recipient seal.Recipient

	open, trees *section
	index       seal.Index
	body        ledger.SnapshotBody
	held        [][]ledger.ReceiptShard // by seat
	stats       snapshot.Stats
}

type section struct {
	*seal.SectionWriter
	sealed bytes.Buffer
}

func newCommit(s *vault.Session, seats []seat, to shelf) *commit {
	c := &commit{
		session: s, seats: seats, shelf: to, held: make([][]ledger.ReceiptShard, len(seats)),
		coder: must(erasure.NewCoder(s.Replica.Charter().Coded())), recipient: must(seal.ParseRecipient(s.Replica.Charter().Recipient)),
	}
	rand.Read(c.body.Nonce[:])
	c.trees = c.newSection()
	return c
}

func (c *commit) newSection() *section {
	s := new(section)
	s.SectionWriter = must(seal.NewSectionWriter(&s.sealed, 0, c.recipient))
	return s
}

func (c *commit) add(to *section, kind seal.Kind, plain []byte) seal.ChunkID {
	c.stats.Added += int64(len(plain))
	row := seal.Row{ID: c.session.Replica.Profile.Keys.ID(kind, plain), Plain: uint32(len(plain)), Kind: kind}
	stored := plain
	if kind == seal.KindTree {
		stored, row.Coding = seal.Compress(nil, plain)
	}
	c.stats.Stored += int64(len(stored))
	return must(to.Add(row, stored)).ID
}

// data stores a chunk of a file.
func (c *commit) data(ctx context.Context, plain []byte) seal.ChunkID {
	if c.open == nil {
		c.open = c.newSection()
	}
	id := c.add(c.open, seal.KindData, plain)
	if len(c.open.Rows()) == chunksPerSegment {
		c.placeOpen(ctx)
	}
	return id
}

// Tree implements snapshot.Sink.
func (c *commit) Tree(_ context.Context, object []byte) (seal.ChunkID, error) {
	return c.add(c.trees, seal.KindTree, object), nil
}

// File implements snapshot.Sink.
func (c *commit) File(context.Context, io.Reader) (snapshot.Content, error) {
	return snapshot.Content{}, errors.ErrUnsupported
}

func (c *commit) placeOpen(ctx context.Context) {
	c.list(c.open)
	c.index.Segments[len(c.index.Segments)-1].Segment = c.place(ctx, c.open.sealed.Bytes())
	c.open = nil
}

// list closes a section, and enters its chunks in the index.
func (c *commit) list(s *section) {
	header := must(s.Close(false))
	for _, row := range s.Rows() {
		c.index.Chunks = append(c.index.Chunks, seal.IndexChunk{Row: row, Segment: uint32(len(c.index.Segments))})
	}
	c.index.Segments = append(c.index.Segments, seal.IndexSegment{Header: uint32(header), Size: uint64(s.sealed.Len())})
}

func (c *commit) place(ctx context.Context, sealed []byte) ident.CID {
	rows := must(c.coder.Encode(c.coder.Code().Pad(sealed), c.parityRows(len(sealed))))
	d := must(c.coder.Describe(rows, int64(len(sealed))))
	segment := ledger.NewSegment{Descriptor: d.Encode()}
	id := ident.SumDagCBOR(segment.Descriptor)
	for i, row := range rows {
		s := shard{seat: &c.seats[i], device: c.session.Replica.Device(), nonce: c.body.Nonce, size: int64(len(row))}
		s.Vault, s.Segment, s.Index = c.session.Replica.Vault(), id, i
		c.shelf.put(ctx, s, segment.Descriptor, row)
		c.held[i] = append(c.held[i], ledger.ReceiptShard{Segment: id, Index: int64(i), Shard: d.Shards[i]})
		segment.Placement = append(segment.Placement, byte(i))
	}
	c.body.Segments = append(c.body.Segments, segment)
	return id
}

func (c *commit) parityRows(sealed int) (rows [][]byte) {
	code := c.coder.Code()
	for range code.N - code.K {
		rows = append(rows, make([]byte, code.RowSize(int64(sealed))))
	}
	return rows
}

// finish appends the entry of a snapshot that also needs some earlier segments. It returns the number of its own.
func (c *commit) finish(ctx context.Context, snap snapshot.Snapshot, earlier ledger.Span) int64 {
	if c.open != nil {
		c.placeOpen(ctx)
	}
	s := c.session
	own := ledger.Span{First: numbered(s), Count: int64(len(c.body.Segments) + 1)}
	needed := ledger.Spans{own}
	if earlier.Count > 0 {
		needed = needed.Union(ledger.Spans{earlier})
	}
	c.body.Refs = must(ledger.Set{Lane: s.Replica.Device()}.With(s.Replica.Device(), ident.CID{}, needed).Full().Encode())
	c.body.Sealed, c.body.Partial = c.seal(snap), snap.Partial
	c.placeMetadata(ctx)
	c.signReceipts()
	entry := ledger.Entry{Kind: ledger.KindSnapshot, Source: snapshot.SourceID(s.Replica.Profile.Keys, vaultName, []string{"/" + largeRoot})}
	made := must(s.Replica.Append(ctx, s.Replica.Profile.Device, entry, must(c.body.Encode()))).Link
	s.Replica.History.Introduce(made.CID, must(s.Replica.History.SegmentsOf(made, c.body, own.First)))
	return own.Count
}

func (c *commit) seal(snap snapshot.Snapshot) []byte {
	s := c.session
	head, _ := s.Replica.History.Head(s.Replica.Device())
	snap.Vault, snap.Lane, snap.Parent, snap.Refs = s.Replica.Vault(), s.Replica.Device(), head.CID, c.body.RefsCID()
	snap.Host, snap.Paths, snap.Program = vaultName, [][]byte{[]byte("/" + largeRoot)}, "benchmark"
	snap.Time = snapshot.TimeOf(s.Replica.Options.Now())
	snap.End, snap.Stats.Added, snap.Stats.Stored = snap.Time, c.stats.Added, c.stats.Stored
	return must(seal.SealBytes(must(wire.Encode(must(snapshot.SignSnapshot(s.Replica.Profile.Device, snap)))), c.recipient))
}

func (c *commit) placeMetadata(ctx context.Context) {
	c.list(c.trees)
	trees, sealed := c.trees.sealed.Bytes(), c.body.Sealed
	index := must(seal.SealBytes(must(c.index.Encode()), c.recipient, c.session.Replica.Profile.Index.Recipient()))
	c.place(ctx, seal.AppendTrailer(append(append(trees, index...), sealed...), int64(len(trees)), int64(len(index)), int64(len(sealed))))
}

func (c *commit) signReceipts() {
	s, now := c.session, c.session.Replica.Options.Now()
	for i, seat := range c.seats {
		c.body.Holders = append(c.body.Holders, seat.keys.Signed)
		c.body.Receipts = append(c.body.Receipts, must(ledger.SignReceipt(seat.keys.Vote, ledger.Receipt{
			Vault: s.Replica.Vault(), Charter: s.Replica.Charter().CID(), Device: s.Replica.Device(), Node: seat.keys.Cert.Node, Nonce: c.body.Nonce,
			Shards: c.held[i], Time: ledger.Millis(now), Until: ledger.Millis(now.Add(8 * day)),
		})))
	}
}
