package buckettree

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"time"

	"holdfast/bucket/table"
	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// mostPlaces is in how many logs a chunk is looked for, where several objects have it.
const mostPlaces = 4

// Tree is a bucket as a snapshot.Source. It is safe for concurrent use. Data chunks have their true IDs, so the
// vault's keys verify them. The IDs of tree objects mean something only to this Tree.
type Tree struct {
	Bucket   string
	Root     seal.ChunkID
	Stats    snapshot.Stats // Files, Dirs and Bytes
	Escaped  int64          // files and folders whose name differs from their part of the key
	Newest   time.Time      // when an object was last written
	Versions Versions       // zero unless it comes from BuildWith

	table  table.Reader
	spool  *spool
	places places
	nonce  [20]byte // begins the ID of each tree object; its offset and length follow
	ahead  ahead
}

func newTree(r table.Reader, name string, s *spool) *Tree {
	t := &Tree{Bucket: name, table: r, spool: s, places: places{spool: s, seed: maphash.MakeSeed()}}
	t.ahead.expected = make(chan seal.ChunkID, mostExpected)
	rand.Read(t.nonce[:])
	return t
}

// Close removes the temporary file, and leaves the table open.
func (t *Tree) Close() { t.spool.close() }

// Snapshot returns a stand-in for code that takes a snapshot. Its ID is in no ledger.
func (t *Tree) Snapshot() catalog.Snapshot {
	s := catalog.Snapshot{Bucket: t.Bucket, Open: true, Info: snapshot.Snapshot{Root: t.Root, Stats: t.Stats, Time: snapshot.TimeOf(t.Newest), End: snapshot.TimeOf(t.Newest)}}
	s.Link.CID, s.Link.Time = ident.SumRaw(t.Root[:]), t.Newest
	return s
}

// Lend returns the Tree for a reader that closes what it has read. The Tree stays open.
func (t *Tree) Lend() catalog.Data { return lent{t} }

type lent struct{ snapshot.Source }

func (lent) Close() {}

// sink takes the tree objects of a Tree that is being built.
type sink struct{ tree *Tree }

func (sink) File(context.Context, io.Reader) (snapshot.Content, error) {
	return snapshot.Content{}, errors.ErrUnsupported
}

func (s sink) Tree(_ context.Context, object []byte) (id seal.ChunkID, err error) {
	at, err := s.tree.spool.add(object)
	copy(id[:], s.tree.nonce[:])
	binary.LittleEndian.PutUint64(id[20:], uint64(at))
	binary.LittleEndian.PutUint32(id[28:], uint32(len(object)))
	return id, err
}

// Tree implements snapshot.Source.
func (t *Tree) Tree(_ context.Context, id seal.ChunkID) ([]byte, error) {
	if !bytes.HasPrefix(id[:], t.nonce[:]) {
		return nil, fmt.Errorf("%w: it belongs to another listing of the bucket", snapshot.ErrTree)
	}
	p := make([]byte, binary.LittleEndian.Uint32(id[28:]))
	if _, err := t.spool.ReadAt(p, int64(binary.LittleEndian.Uint64(id[20:]))); err != nil {
		return nil, fmt.Errorf("read the temporary list of the objects: %w", err)
	}
	return p, nil
}

// Chunks implements snapshot.Source. An error of the table is that of the first chunk which f did not get.
func (t *Tree) Chunks(ctx context.Context, rows []byte, f func(i int, plain []byte) error) error {
	chunks := make([]table.Chunk, len(rows)/snapshot.RowSize)
	for i := range chunks {
		found, err := t.places.find(snapshot.RowAt(rows, i).ID, 1)
		if err != nil {
			return err
		}
		chunks[i] = found[0]
	}
	if len(chunks) == 1 {
		if plain := t.readAhead(ctx, chunks[0]); plain != nil {
			return f(0, plain)
		}
	}
	var done int
	var refused error
	deliver := func(_ int, plain []byte) error {
		refused = f(done, plain)
		done++
		return refused
	}
	for done < len(chunks) {
		err := t.table.Read(ctx, chunks[done:], deliver)
		if err == nil || refused != nil || ctx.Err() != nil || done == len(chunks) {
			return err
		}
		// The failure may be that of a later chunk, and another object may have this one in another log.
		others, failed := t.places.find(chunks[done].ID, mostPlaces)
		if failed != nil {
			return failed
		}
		if done == len(chunks)-1 {
			others = others[1:]
		}
		for ; err != nil && refused == nil && len(others) > 0; others = others[1:] {
			err = t.table.Read(ctx, others[:1], deliver)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
