package tablestore

import (
	"math"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"holdfast/seal"
)

const (
	cacheSize     = 40 << 20
	maxCached     = 256 << 10 // larger chunks belong to streams, which would only empty the cache
	cacheOverhead = 256       // bytes for each entry
)

// chunkCache keeps the verified plaintext of small chunks. It is safe for concurrent use.
type chunkCache struct {
	hits, misses atomic.Uint64

	mu     sync.Mutex
	chunks *simplelru.LRU[seal.ChunkID, []byte]
	size   int
}

func newChunkCache() *chunkCache {
	chunks, _ := simplelru.NewLRU[seal.ChunkID, []byte](math.MaxInt, nil) // only a size below 1 is refused
	return &chunkCache{chunks: chunks}
}

// get returns a chunk, which must not be changed, or nil.
func (c *chunkCache) get(id seal.ChunkID) []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	plain, ok := c.chunks.Get(id)
	if ok {
		c.hits.Add(1)
	}
	return plain
}

// add keeps plain if it is small.
func (c *chunkCache) add(id seal.ChunkID, plain []byte) {
	if len(plain) > maxCached {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.chunks.Contains(id) {
		return
	}
	c.chunks.Add(id, plain)
	for c.size += cap(plain) + cacheOverhead; c.size > cacheSize; {
		_, old, _ := c.chunks.RemoveOldest()
		c.size -= cap(old) + cacheOverhead
	}
}
