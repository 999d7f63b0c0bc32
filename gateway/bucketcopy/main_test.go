//go:build slow

package bucketcopy

import (
	"bytes"
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/locked"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/erasure"
	"holdfast/gateway/bucketpast"
	"holdfast/gateway/bucketvault"
	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault/deletion/longpast"
)

func TestMain(m *testing.M) {
	effort.InMemory()
	os.Exit(m.Run())
}

const shop = "shop"

// side is a vault in memory with its gateway.
type side struct {
	*memvault.Client
	t      *testing.T
	memory *memvault.Vault
	id     ident.CID
	keys   seal.Keys
	store  *tablestore.Store
	keeper *bucketpast.Keeper
}

// pair is two vaults with different keys, in synthetic time.
type pair struct {
	t        *testing.T
	from, to *side
	choice   Choice
	unread   map[seal.ChunkID]bool // content that the source has lost
	failAt   int                   // the chunk at which the copy is interrupted; 0 for none
	lost     []string
	nextLog  uint64
}

func inPair(t *testing.T, s bucket.Settings, test func(*testing.T, *pair)) {
	memvault.Bubble(t, func(t *testing.T) {
		p := &pair{t: t, from: newSide(t, 1), to: newSide(t, 2), unread: map[seal.ChunkID]bool{}}
		p.from.create(shop, s)
		test(t, p)
	})
}

func newSide(t *testing.T, n byte) *side {
	s := &side{t: t, memory: memvault.New(erasure.Code{K: 2, N: 4}, 4), id: ident.SumDagCBOR([]byte{n})}
	s.keys = seal.Keys{DedupData: [32]byte{n}, DedupTree: [32]byte{n, 1}}
	s.memory.Amend(func(terms *tablestore.Terms) { terms.Keys = s.keys })
	s.Client = s.memory.Client(1)
	var err error
	s.store, err = tablestore.Open(t.Context(), tablestore.Config{Ledger: s, Device: s.Device, Dir: t.TempDir(), CommitAfter: 256 << 10})
	check(t, err)
	t.Cleanup(func() { _ = s.store.Close(context.Background()) }) // its nodes may be down
	s.keeper = bucketpast.New(s.store, s)
	return s
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (*side) Charter() ledger.Charter { return ledger.Charter{StrictHolds: 365 * 24 * 60 * 60} }

func (s *side) HoldStates(ctx context.Context, own ident.CID, others []ident.CID, until time.Time) (err error) {
	for _, id := range append(others, own) {
		err = errors.Join(err, s.Hold(ctx, id, until, false))
	}
	return err
}

func (s *side) TermsOf([]tablestore.Commit) ledger.Terms { return s.Charter().Terms() }

func (*side) LongPast() longpast.Rule { return longpast.Rule{} }

func (s *side) Holds(context.Context) (map[ident.CID]ledger.Kept, error) {
	kept := map[ident.CID]ledger.Kept{}
	for _, e := range s.memory.Entries() {
		if !e.HeldUntil.IsZero() {
			kept[e.Entry] = ledger.Kept{}.With(ledger.Hold{Until: e.HeldUntil.UnixMilli(), Strict: e.Strict})
		}
	}
	return kept, nil
}

func (*side) Delete(context.Context, bucketvault.Deletion) (bucketvault.Deleted, error) {
	return bucketvault.Deleted{}, nil
}

func (s *side) create(name string, settings bucket.Settings) {
	check(s.t, s.store.Update(s.t.Context(), func(tx table.Tx) error { _, err := bucket.Create(tx, name, settings); return err }))
}

func (s *side) edit(change func(*bucket.Editor) error) {
	s.t.Helper()
	time.Sleep(time.Millisecond)
	check(s.t, bucket.Update(s.t.Context(), s.store, shop, change))
}

// with stores content, and calls change with its chunks.
func (s *side) with(content string, change func(*bucket.Editor, bucket.Digest, []table.Chunk) error) {
	s.t.Helper()
	time.Sleep(time.Millisecond)
	u := s.store.NewUpload()
	defer u.Close()
	for plain := range slices.Chunk([]byte(content), 1000) {
		check(s.t, u.Add(s.t.Context(), plain))
	}
	check(s.t, s.store.Update(s.t.Context(), func(tx table.Tx) error {
		e, err := bucket.Edit(tx, shop)
		if err != nil {
			return err
		}
		return change(e, bucket.Digest{Size: int64(len(content)), ETag: bucket.ETag{MD5: md5.Sum([]byte(content))}}, tx.Chunks(u))
	}))
}

func (s *side) put(key, content string, lock bucket.Lock) *bucket.Object {
	o := &bucket.Object{Key: key, Attributes: bucket.Attributes{Lock: lock, Headers: []bucket.Pair{{Name: "about", Value: key}}}}
	s.with(content, func(e *bucket.Editor, d bucket.Digest, chunks []table.Chunk) error {
		o.Digest, o.Chunks = d, chunks
		return e.Put(o, bucket.Condition{})
	})
	return o
}

func (s *side) putInParts(key, content string, lock bucket.Lock) {
	s.with(content, func(e *bucket.Editor, d bucket.Digest, chunks []table.Chunk) error {
		u := &bucket.Upload{Key: key, Attributes: bucket.Attributes{Lock: lock}}
		err := e.Begin(u)
		if err == nil {
			err = e.PutPart(u, &bucket.Part{Number: 1, Digest: d, Chunks: chunks})
		}
		if err == nil {
			_, err = e.Complete(key, u.ID, []bucket.Choice{{Number: 1, ETag: d.ETag.String()}}, bucket.Condition{})
		}
		return err
	})
}

// source reads the vault as another process would.
func (s *side) source() *Source {
	s.t.Helper()
	ctx := s.t.Context()
	snap, err := tablestore.OpenNewest(ctx, s, s.t.TempDir())
	check(s.t, err)
	s.t.Cleanup(func() { _ = snap.Close() })
	set, err := locked.Open(ctx, locked.Config{Commits: s, Present: snap, Now: s.Now(), Dir: s.t.TempDir()})
	check(s.t, err)
	s.t.Cleanup(set.Close)
	return &Source{Reader: snap, Vault: s.id, Keys: s.keys, Number: snap.Number(), Now: s.Now(), MayGoBack: snap.Complete, Locked: set}
}

// dump describes every row of the buckets, with its content.
func dump(t *testing.T, r table.Reader) string {
	t.Helper()
	var all strings.Builder
	for row, err := range rowsOf(tablestore.Paged(t.Context(), r), []byte("b")) {
		check(t, err)
		var content bytes.Buffer
		check(t, r.Read(t.Context(), row.Chunks, func(_ int, plain []byte) error { content.Write(plain); return nil }))
		fmt.Fprintf(&all, "%q %x %q\n", row.Key, row.Value, content.Bytes())
	}
	return all.String()
}

// faulty is a source that has lost content, or whose copy is interrupted.
type faulty struct {
	table.Reader
	pair   *pair
	cancel func()
}

func (f faulty) Read(ctx context.Context, chunks []table.Chunk, use func(int, []byte) error) error {
	return f.Reader.Read(ctx, chunks, func(i int, plain []byte) error {
		if f.pair.failAt--; f.pair.failAt == 0 {
			f.cancel()
		}
		if f.pair.unread[chunks[i].ID] {
			return table.ErrUnavailable
		}
		return use(i, plain)
	})
}

func (p *pair) try(from *Source) (Result, error) {
	ctx, cancel := context.WithCancel(p.t.Context())
	defer cancel()
	with := *from
	with.Reader, p.lost = faulty{from.Reader, p, cancel}, nil
	return copyInto(ctx, &with, p.to.store, p.to.keeper, Options{Choice: p.choice, Lost: func(l Loss) { p.lost = append(p.lost, l.Key) }})
}

// copy copies and reads back, and returns the outcome of the bucket shop.
func (p *pair) copy() Outcome {
	p.t.Helper()
	from := p.from.source()
	r, err := p.try(from)
	check(p.t, err)
	_, err = p.to.store.Commit(p.t.Context())
	check(p.t, err)
	read, err := Verify(p.t.Context(), from, p.to.source(), p.choice, r, p.nextLog)
	check(p.t, err)
	p.nextLog = read.NextLog
	if i := slices.IndexFunc(r.Buckets, func(b Outcome) bool { return b.Name == shop }); i >= 0 {
		return r.Buckets[i]
	}
	return Outcome{}
}

func (p *pair) wantEqual() {
	p.t.Helper()
	if want, got := dump(p.t, p.from.source()), dump(p.t, p.to.source()); got != want {
		p.t.Fatalf("the copy has\n%s\nand its original\n%s", got, want)
	}
}
