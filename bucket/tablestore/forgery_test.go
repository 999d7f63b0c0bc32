package tablestore_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/seal"
)

const recordHeader = 196 // at 2/4

// forgers are holders that all send the same false section for one record, unless they must prove their bytes.
type forgers struct {
	*memvault.Client
	vault   *memvault.Vault
	segment ident.CID
	record  uint32
	section []byte // nil while they are honest
}

func (f *forgers) ReadUnproven(_ context.Context, segment ident.CID, row int, offset int64, dst []byte, _ func()) error {
	if row >= twoOfFour.K {
		return errors.New("the holder of parity keeps silent")
	}
	copy(dst, f.vault.Nodes[row].Shard(segment, row)[offset:])
	size := (len(f.section) + 1) / 2
	lie := f.section[row*size : min(len(f.section), (row+1)*size)]
	if at := int(f.record) + recordHeader - int(offset); segment == f.segment && at < len(dst) && -at < len(lie) {
		copy(dst[max(at, 0):], lie[max(-at, 0):])
	}
	return nil
}

func (f *forgers) Confirm(context.Context, ident.CID, int, int64, []byte) {}

// sectionOf returns the true section of a chunk's record, and the segment that has it.
func sectionOf(v *memvault.Vault, c table.Chunk) ([]byte, ident.CID) {
	from := int(c.Record) + recordHeader
	to := from + int(c.Sealed+1)/2
	for _, e := range v.Entries() {
		for _, segment := range e.Segments() {
			if first := v.Nodes[0].Shard(segment, 0); len(first) >= to { // only one log is that long
				return slices.Concat(first[from:to], v.Nodes[1].Shard(segment, 1)[from:to])[:c.Sealed], segment
			}
		}
	}
	return nil, ident.CID{}
}

// forge seals a section to the public recipient. It has the true directory and the true first chunk, and false other chunks.
func forge(t *testing.T, v *memvault.Vault, chunks []table.Chunk, known []byte) []byte {
	size := int64(chunks[0].Sealed)
	for seal.SealedSize(size, 1) > int64(chunks[0].Sealed) {
		size--
	}
	var to seal.Recipient
	v.Amend(func(terms *tablestore.Terms) { to = terms.Recipient })
	var section bytes.Buffer
	w, err := seal.NewSectionWriter(&section, size, to)
	for i := 0; i < len(chunks) && err == nil; i++ {
		_, err = w.Add(seal.Row{ID: chunks[i].ID, Plain: chunks[i].Size}, known[:chunks[i].Size])
	}
	if err == nil {
		_, err = w.Close(true)
	}
	if err != nil {
		t.Fatal(err)
	}
	return section.Bytes()
}

// spreadFirstKey writes the first entry of a key file over all the others.
func spreadFirstKey(t *testing.T, dir string) {
	const ring, entry = 16 + 16<<20, 72
	f, err := os.OpenFile(filepath.Join(dir, "keys.cache"), os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	all, err := io.ReadAll(io.NewSectionReader(f, ring, 1<<20))
	if err != nil || len(all) == 0 || len(all)%entry != 0 {
		t.Fatalf("the key file has %d bytes of entries: %v", len(all), err)
	}
	if _, err := f.WriteAt(bytes.Repeat(all[:entry], len(all)/entry), ring); err != nil {
		t.Fatal(err)
	}
}

// Each process meets one lie, with the caches that earlier lies have filled.
func TestLyingHoldersAndCachesCannotAlterARange(t *testing.T) {
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	inVault(t, 4, func(t *testing.T, v *memvault.Vault) {
		const size = table.ChunkSize + 300_000
		g, o := start(t, v, 1, cached), objects{}
		o.put(g, "a", size)
		o.put(g, "b", size)
		chunks := chunksOf(t, g, "b")
		other := chunksOf(t, g, "a")[0]
		g.stop()
		right, segment := sectionOf(v, chunks[0])
		swapped, _ := sectionOf(v, other)
		if len(right) == 0 || len(swapped) != len(right) {
			t.Fatalf("the records have %d and %d bytes", len(right), len(swapped))
		}
		head := seal.SealedSize(0, 1) - 16
		forged := forge(t, v, chunks, o["b"])
		shifted := slices.Concat(right[:head+seal.TailSize], right[head:])[:len(right)]
		meet := func(dir string, lie []byte, knownFirst bool) {
			f := &forgers{v.Client(1), v, segment, chunks[0].Record, lie}
			g, err := tryStart(t, f.Client, in(dir), cached, func(c *tablestore.Config) { c.Ledger = f })
			if err != nil {
				t.Fatal(err)
			}
			defer g.stop()
			if knownFirst { // the forgers' key then gives a good chunk
				if err := g.Read(t.Context(), chunks[:1], func(int, []byte) error { return nil }); err != nil {
					t.Fatal(err)
				}
			}
			o.haveRange(t, g, "b", size-shortRange-random.IntN(200_000), shortRange)
			o.haveRange(t, g, "b", random.IntN(size-shortRange), shortRange)
		}
		spreadFirstKey(t, g.dir)
		meet(g.dir, swapped, false)
		lies := [][]byte{forged, swapped, shifted, slices.Concat(right[:head], forged[head:]), nil}
		for _, lie := range lies {
			for _, knownFirst := range []bool{false, true} {
				dir := t.TempDir()
				meet(dir, lie, knownFirst)
				if random.IntN(2) == 0 {
					spreadFirstKey(t, dir)
				}
				meet(dir, lies[random.IntN(len(lies))], random.IntN(2) == 0)
			}
		}
	})
}
