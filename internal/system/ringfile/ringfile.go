package ringfile

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/zeebo/blake3"

	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/linkguard"
)

// The file has a header, a hash table and the ring. A position counts all bytes that were ever put.
const (
	headerSize = 16 // the file's limit, and the next position
	slotSize   = 16 // a key's tag, and its entry's position
	bucketSize = 16 * slotSize
	tableShare = 128 // of the file: a slot for every 2 KiB
	denseShare = 4   // a slot for every 48 bytes of the ring

	// MinSize is the smallest limit.
	MinSize = 1 << 20
	// spared is the free space below which the file stops growing. Below half of that, MakeRoom empties it.
	spared = 1 << 30
)

// Cache is safe for concurrent use. It needs no memory for its entries, and no time to start.
type Cache struct {
	file                *os.File
	free                func() int64
	size, buckets, ring uint64
	next                atomic.Uint64

	mu     sync.Mutex // is held while next moves
	length int64      // of the file
}

// Open opens or makes a cache whose file never exceeds size, which is at least MinSize. A file of another size is emptied.
func Open(path string, size int64) (*Cache, error) { return openFile(path, size, tableShare) }

// OpenDense is Open for entries of less than a hundred bytes.
func OpenDense(path string, size int64) (*Cache, error) { return openFile(path, size, denseShare) }

func openFile(path string, size int64, share uint64) (*Cache, error) {
	f, err := linkguard.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	c := &Cache{file: f, size: uint64(size), free: func() int64 { return diskspace.Free(filepath.Dir(path)) }}
	c.buckets = c.size / share / bucketSize
	c.ring = c.size - headerSize - c.buckets*bucketSize
	var header [headerSize]byte
	_, _ = f.ReadAt(header[:], 0) // a header that cannot be read names no limit
	info, err := f.Stat()
	if err == nil && binary.LittleEndian.Uint64(header[:]) == uint64(size) && info.Size() <= size {
		c.length = info.Size()
		c.next.Store(binary.LittleEndian.Uint64(header[8:]))
	} else {
		err = c.empty()
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	c.MakeRoom()
	return c, nil
}

func (c *Cache) empty() error {
	c.length = 0
	c.next.Store(0)
	return errors.Join(c.file.Truncate(0), c.write(0, c.size, 0))
}

// MakeRoom gives the file's space back if its disk is nearly full. It is called now and then.
func (c *Cache) MakeRoom() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.length > headerSize && c.free() < spared/2 {
		_ = c.empty() // nothing else could free the space
	}
}

// Close closes the file. Later calls find and store nothing.
func (c *Cache) Close() error { return c.file.Close() }

// Get fills p with the entry of that key and length, and reports whether there was one. After a crash or damage, or
// beside a Put, the bytes may be wrong.
func (c *Cache) Get(key, p []byte) bool {
	_, _, position, found := c.find(key, len(p))
	if age := c.next.Load() - position; !found || age > c.ring {
		return false
	}
	_, err := c.file.ReadAt(p, c.offset(position))
	return err == nil
}

// Put stores an entry in the place of any with that key and length. It stores nothing if the disk is full or fails.
func (c *Cache) Put(key, p []byte) {
	position, ok := c.reserve(uint64(len(p)))
	if !ok {
		return
	}
	if _, err := c.file.WriteAt(p, c.offset(position)); err == nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		tag, slot, _, _ := c.find(key, len(p))
		_ = c.write(slot, tag, position) // the entry is then not found
	}
}

// find returns a key's tag and the offset of its slot. For a key that has none, that is the oldest slot of its bucket.
func (c *Cache) find(key []byte, length int) (tag uint64, slot int64, position uint64, found bool) {
	le, sum := binary.LittleEndian, blake3.Sum256(key)
	tag, start := le.Uint64(sum[:])^uint64(length), int64(headerSize+le.Uint64(sum[8:])%c.buckets*bucketSize)
	var bucket [bucketSize]byte
	_, _ = c.file.ReadAt(bucket[:], start) // slots that cannot be read are empty
	next, oldest := c.next.Load(), uint64(0)
	slot = start
	for i := int64(0); i < bucketSize; i += slotSize {
		has, position := le.Uint64(bucket[i:]), le.Uint64(bucket[i+8:])
		if has == tag || has == 0 {
			return tag, start + i, position, has == tag
		}
		if next-position > oldest {
			slot, oldest = start+i, next-position
		}
	}
	return tag, slot, 0, false
}

// reserve returns the position for n bytes. It goes back to the ring's start where the ring or the disk's room ends.
func (c *Cache) reserve(n uint64) (position uint64, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fits := func() bool {
		return position%c.ring+n <= c.ring && (c.offset(position)+int64(n) <= c.length || c.free() >= spared)
	}
	if position = c.next.Load(); !fits() {
		if position += c.ring - position%c.ring; !fits() {
			return 0, false
		}
	}
	c.next.Store(position + n)
	c.length = max(c.length, c.offset(position)+int64(n))
	return position, c.write(8, position+n) == nil
}

func (c *Cache) offset(position uint64) int64 {
	return int64(headerSize + c.buckets*bucketSize + position%c.ring)
}

func (c *Cache) write(offset int64, numbers ...uint64) error {
	p := make([]byte, 0, slotSize)
	for _, n := range numbers {
		p = binary.LittleEndian.AppendUint64(p, n)
	}
	_, err := c.file.WriteAt(p, offset)
	return err
}
