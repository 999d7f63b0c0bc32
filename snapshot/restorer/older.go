package restorer

import (
	"cmp"
	"context"
	"encoding/binary"
	"io"
	"os"
	"slices"
	"sync"

	"holdfast/chunker"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// This file finds the chunks of a file in the older one that it replaces. What it finds is only a hint:
// restore_reuse.go checks each chunk when it is used.

const (
	// mostCutTimes bounds how much of an older file is searched, as a multiple of the new one's data.
	mostCutTimes = 16
	// mostLocated bounds the chunks that one search remembers, at 16 bytes each: about 1 TiB of data.
	mostLocated = 1 << 21
)

// olderChunks says where an older file has chunks. The zero value has none.
type olderChunks struct {
	cut     chunkPlaces // found by cutting it as a backup would, and so wherever they have moved
	inPlace chunkPlaces // further ones, at the offsets that they have in the new file
}

// chunkPlaces locates chunks in the data of some pieces of a file.
type chunkPlaces struct {
	pairs  []int64        // the pieces, as extents
	chunks []locatedChunk // by key
}

type locatedChunk struct {
	key uint64 // the start of its ID
	at  int64  // in the data of the pieces; negative once it has turned out not to be there
}

func keyOf(id seal.ChunkID) uint64 { return binary.BigEndian.Uint64(id[:]) }

func (c *chunkPlaces) add(id seal.ChunkID, at int64) {
	repeats := len(c.chunks) > 0 && c.chunks[len(c.chunks)-1].key == keyOf(id)
	if !repeats && len(c.chunks) < mostLocated {
		c.chunks = append(c.chunks, locatedChunk{keyOf(id), at})
	}
}

func (c *chunkPlaces) sort() {
	slices.SortFunc(c.chunks, func(a, b locatedChunk) int { return cmp.Compare(a.key, b.key) })
}

// find returns nil for a chunk that is not known.
func (c *chunkPlaces) find(id seal.ChunkID) *locatedChunk {
	i, ok := slices.BinarySearchFunc(c.chunks, keyOf(id), func(c locatedChunk, key uint64) int { return cmp.Compare(c.key, key) })
	if !ok || c.chunks[i].at < 0 {
		return nil
	}
	return &c.chunks[i]
}

// find returns a chunk's place and the pieces that it counts in, or nil.
func (o *olderChunks) find(id seal.ChunkID) (*locatedChunk, []int64) {
	if found := o.cut.find(id); found != nil {
		return found, o.cut.pairs
	}
	return o.inPlace.find(id), o.inPlace.pairs
}

func (o *olderChunks) has(id seal.ChunkID) bool {
	found, _ := o.find(id)
	return found != nil
}

// size is the memory that o takes; 0 if it is nil.
func (o *olderChunks) size() int {
	if o == nil {
		return 0
	}
	return 16*(len(o.cut.chunks)+len(o.inPlace.chunks)) + 8*len(o.cut.pairs)
}

// olderSearch holds the buffers for searching older files, one file at a time.
type olderSearch struct {
	mu     sync.Mutex
	cutter *chunker.Chunker
	buf    []byte
}

// searchOlder sets j.older, unless that is done, or the job replaces no file that could be of use.
func (r *restoring) searchOlder(ctx context.Context, j *restoreJob) {
	hasData := j.node.Type == snapshot.File && len(j.node.Pieces()) > 0
	if j.older != nil || r.options.Reuse == nil || !hasData {
		return
	}
	f := j.openFound()
	if f == nil {
		return
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || filesys.InCloud(info) {
		return
	}
	r.search.mu.Lock()
	defer r.search.mu.Unlock()
	j.older = &olderChunks{}
	if data := snapshot.SumLengths(j.node.Pieces()); data >= chunker.MinSize {
		pairs := []int64{0, info.Size()}
		if len(j.node.Extents) > 0 { // the backup has cut the data without the holes
			pairs, _ = filesys.FindExtents(f, info.Size()) // without them, chunks are still found in their places
		}
		pairs, _ = snapshot.CutExtents(pairs, min(data, info.Size())*mostCutTimes)
		j.older.cut = r.cutOlder(ctx, pieceData{f, pairs})
	}
	j.older.inPlace = r.probeOlder(ctx, pieceData{f, j.node.Pieces()}, j)
}

// cutOlder cuts data into chunks, as far as it can be read.
func (r *restoring) cutOlder(ctx context.Context, data pieceData) chunkPlaces {
	keys, s := r.options.Reuse, &r.search
	if s.cutter == nil {
		s.cutter = chunker.New(keys.Chunker)
	}
	s.cutter.Reset(io.NewSectionReader(data, 0, snapshot.SumLengths(data.pairs)))
	found := chunkPlaces{pairs: data.pairs}
	for at := int64(0); ctx.Err() == nil; {
		plain, err := s.cutter.Next()
		if err != nil {
			break
		}
		found.add(keys.ID(seal.KindData, plain), at)
		at += int64(len(plain))
	}
	found.sort()
	return found
}

// probeOlder looks for the chunks that cutting has not found, each at its own offset. They are there if the
// older file has grown, has other holes, or was cut with another key.
func (r *restoring) probeOlder(ctx context.Context, data pieceData, j *restoreJob) chunkPlaces {
	found := chunkPlaces{pairs: data.pairs}
	var at int64
	_ = snapshot.Rows(ctx, r.src, &j.node, func(rows []byte) error { // writing the file meets the same error
		for i := 0; i < len(rows)/snapshot.RowSize && ctx.Err() == nil; i++ {
			row := snapshot.RowAt(rows, i)
			if j.older.cut.find(row.ID) == nil && data.chunk(r.options.Reuse, row, at, &r.search.buf) != nil {
				found.add(row.ID, at)
			}
			at += row.Length
		}
		return ctx.Err()
	})
	found.sort()
	return found
}

// expectLacking announces the chunks of a job's file that the older one does not have.
func (r *restoring) expectLacking(ctx context.Context, j *restoreJob) {
	r.searchOlder(ctx, j)
	j.older.eachLacking(j.node.Content, r.src.Expect)
}

// tellLacking tells Options.WouldFetch of them, and of those in chunk lists.
func (r *restoring) tellLacking(ctx context.Context, j *restoreJob) {
	if r.options.WouldFetch == nil {
		return
	}
	r.searchOlder(ctx, j)
	_ = snapshot.Rows(ctx, r.src, &j.node, func(rows []byte) error { // the restore itself reports a list that cannot be read
		j.older.eachLacking(rows, r.options.WouldFetch)
		return nil
	})
}

// eachLacking calls f for the rows that the older file does not have: for all if o is nil.
func (o *olderChunks) eachLacking(rows []byte, f func(seal.ChunkID)) {
	for i := range len(rows) / snapshot.RowSize {
		if id := snapshot.RowAt(rows, i).ID; o == nil || !o.has(id) {
			f(id)
		}
	}
}

// pieceData is the data of some pieces of a file, one after another.
type pieceData struct {
	file  *os.File
	pairs []int64
}

// ReadAt implements io.ReaderAt.
func (d pieceData) ReadAt(p []byte, at int64) (n int, _ error) {
	for i := 0; i < len(d.pairs) && n < len(p); i += 2 {
		if length := d.pairs[i+1]; at >= length {
			at -= length
			continue
		}
		take := int(min(int64(len(p)-n), d.pairs[i+1]-at))
		k, err := d.file.ReadAt(p[n:n+take], d.pairs[i]+at)
		n, at = n+k, 0
		if err != nil {
			return n, err
		}
	}
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

// chunk returns the bytes at an offset, in *buf, if they have a row's ID. Otherwise it returns nil.
func (d pieceData) chunk(keys *seal.Keys, row snapshot.Row, at int64, buf *[]byte) []byte {
	*buf = slices.Grow((*buf)[:0], int(row.Length))
	plain := (*buf)[:row.Length]
	if _, err := d.ReadAt(plain, at); err != nil || keys.ID(seal.KindData, plain) != row.ID {
		return nil
	}
	return plain
}
