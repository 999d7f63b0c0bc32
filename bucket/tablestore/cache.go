package tablestore

import (
	"context"
	"math"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"holdfast/bucket/table"
	"holdfast/internal/system/memory"
	"holdfast/seal"
)

const (
	cacheSize     = 48 << 20
	maxCached     = 256 << 10 // larger chunks are kept only for a short read
	cacheOverhead = 256       // bytes for each entry
	prefetchers   = 4         // chunks that are fetched ahead of their requests at once
)

// isShort reports whether the caches keep all of a read.
func isShort(chunks []table.Chunk) bool {
	var size int64
	for i := 0; i < len(chunks) && size <= table.ShortRead; i++ {
		size += int64(chunks[i].Size)
	}
	return size <= table.ShortRead
}

// chunkKey has the chunk's record too. Equal content elsewhere must not hide from a check that a record is lost.
type chunkKey struct {
	id seal.ChunkID
	recordID
	from, to uint32 // of a part; zero for the whole chunk, which was checked against its ID
	size     uint32
}

func keyOf(c table.Chunk) chunkKey {
	return chunkKey{id: c.ID, recordID: recordID{c.Log, c.Record}, size: c.Size}
}

func keysOf(chunks []table.Chunk) (keys []chunkKey) {
	for _, c := range chunks {
		keys = append(keys, keyOf(c))
	}
	return keys
}

// chunkCache keeps the verified plaintext of chunks. It is safe for concurrent use.
type chunkCache struct {
	hits, diskHits, misses atomic.Uint64

	mu     sync.Mutex
	chunks recent[chunkKey, []byte]
	size   int
	coming map[chunkKey]chan struct{} // closed when the chunk's fetch has ended
}

func newChunkCache() *chunkCache {
	chunks, _ := simplelru.NewLRU[chunkKey, []byte](math.MaxInt, nil) // only a size below 1 is refused
	return &chunkCache{chunks: chunks, coming: map[chunkKey]chan struct{}{}}
}

// get returns a chunk, which must not be changed, or nil.
func (c *chunkCache) get(ctx context.Context, key chunkKey) []byte {
	if table.CachingOf(ctx) == table.Uncached {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	plain, ok := c.chunks.Get(key)
	if ok {
		c.hits.Add(1)
	}
	return plain
}

// has reports whether a chunk is here or on its way.
func (c *chunkCache) has(chunk table.Chunk) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.chunks.Contains(keyOf(chunk)) || c.coming[keyOf(chunk)] != nil
}

// add keeps plain, which must not be changed or recycled afterwards.
func (c *chunkCache) add(key chunkKey, plain []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.chunks.Contains(key) {
		return
	}
	c.chunks.Add(key, plain)
	for c.size += cap(plain) + cacheOverhead; c.size > memory.Pick(8<<20, 12<<20, cacheSize); {
		_, old, _ := c.chunks.RemoveOldest()
		c.size -= cap(old) + cacheOverhead
	}
}

// claim waits for the fetches of these chunks that are under way. Later claims then wait until done is called.
func (c *chunkCache) claim(ctx context.Context, keys ...chunkKey) (done func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, key := range keys {
		if ended := c.coming[key]; ended != nil {
			c.mu.Unlock()
			select {
			case <-ended:
			case <-ctx.Done():
			}
			c.mu.Lock()
		}
	}
	ended := make(chan struct{})
	for _, key := range keys {
		c.coming[key] = ended
	}
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		for _, key := range keys {
			delete(c.coming, key)
		}
		close(ended)
	}
}

// Prefetch implements table.Prefetcher.
func (s *Store) Prefetch(before, next table.Chunk) {
	if s.cache.has(before) && !s.cache.has(next) {
		select {
		case s.wanted <- next:
		default: // the reader's next request asks again
		}
	}
}

func (s *Store) keepPrefetching(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case chunk := <-s.wanted:
			_ = s.fill(ctx, &group{chunks: []table.Chunk{chunk}, keep: true}) // the request for the chunk reports a failure
		}
	}
}
