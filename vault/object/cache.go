package object

import (
	"bytes"
	"context"
	"io"
	"sync"

	"holdfast/internal/ident"
	"holdfast/seal"
)

// cache keeps whole sealed segments in a bounded number of bytes outside the collector's heap. Readers
// of one segment share one fetch. A fetch that finds no room takes that of the idle segment that was
// used longest ago, or waits.
type cache struct {
	room    int64                // bytes
	keep    int                  // segments that stay once they have been used
	spawn   func(func()) bool    // starts a fetch, unless the reader is closed
	evicted func(*entry)         // told of entries that had to go
	wanted  func(ident.CID) bool // see isInUse; may be nil

	mu      sync.Mutex
	entries map[entryName]*entry
	taken   int64 // bytes of all buffers
	tick    uint64
	idle    chan struct{} // closed, and replaced, when room may have become free
	queue   aheadQueue
	over    bool // see clear
}

// entryName tells a segment as the holders have sent it from its copy on this machine's disk.
type entryName struct {
	segment ident.CID
	local   bool
}

// request says how to get a segment.
type request struct {
	entryName
	size  int64                                                    // of its k rows
	fetch func(ctx context.Context, buffer []byte) ([]byte, error) // returns the part that it has filled

	saves  bool        // fetch also saves it on the disk, so it need not wait in memory for a reader
	lapsed func() bool // whether it has become needless while it was queued; may be nil
}

// entry is a segment in the cache, or on its way there.
type entry struct {
	entryName
	ready  chan struct{} // closed when sealed or err is set
	err    error
	buffer []byte
	sealed []byte
	cancel context.CancelFunc // of the fetch
	saved  sync.Once          // in ReaderConfig.Kept

	// Under the cache's lock.
	refs      int
	ahead     bool // fetched before a reader asked for it, and not asked for since
	abandoned bool // its fetch was stopped because no reader waited for it any more
	used      uint64
	served    int64 // stored bytes of chunks that were read from it

	mu      sync.Mutex
	section *seal.Section // opened once; of size bytes
	size    int64
}

// open returns the section of the segment's first size bytes, opening it unless it
// was the last one that was asked for. It may be read until the entry is released.
func (e *entry) open(size int64, open func(src io.ReaderAt, size int64) (*seal.Section, error)) (*seal.Section, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.section == nil || e.size != size {
		s, err := open(bytes.NewReader(e.sealed[:size]), size)
		if err != nil {
			return nil, err
		}
		e.section, e.size = s, size
	}
	return e.section, nil
}

func newCache(room int64, keep int, spawn func(func()) bool, evicted func(*entry)) *cache {
	return &cache{room: room, keep: keep, spawn: spawn, evicted: evicted, entries: map[entryName]*entry{}, idle: make(chan struct{})}
}

// acquire returns an entry that is ready, fetching it if need be, and release,
// which must be called when its bytes are not read any more. The fetch outlives
// its first caller as long as another one waits.
func (c *cache) acquire(ctx context.Context, q request) (*entry, func(), error) {
	for {
		e, err := c.join(ctx, q)
		if err != nil {
			return nil, nil, err
		}
		select {
		case <-e.ready:
		case <-ctx.Done():
			c.leave(e)
			return nil, nil, context.Cause(ctx)
		}
		if e.err == nil {
			return e, func() { c.leave(e) }, nil
		}
		// A fetch that was stopped because those left who wanted it says nothing.
		if abandoned := c.leave(e); !abandoned || ctx.Err() != nil {
			return nil, nil, e.err
		}
	}
}

// join takes part in an entry, which it begins if there is none.
func (c *cache) join(ctx context.Context, q request) (*entry, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.entries[q.entryName]
	if e == nil {
		if e = c.begin(ctx, q, c.take(q.size, true), false); e == nil {
			return nil, ErrClosed
		}
	}
	e.refs++
	c.touch(e)
	if e.ahead {
		c.endAhead(e)
		c.advance()
	}
	return e, nil
}

// begin starts the fetch of an entry; nil if the reader is closed. Without a buffer the fetch begins
// by waiting for one.
func (c *cache) begin(ctx context.Context, q request, buffer []byte, ahead bool) *entry {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	e := &entry{entryName: q.entryName, ready: make(chan struct{}), cancel: cancel, buffer: buffer}
	c.touch(e)
	if !c.spawn(func() { c.run(ctx, e, q, ahead) }) {
		cancel()
		c.free(buffer)
		return nil
	}
	c.entries[q.entryName] = e
	delete(c.queue.requests, q.entryName)
	return e
}

func (c *cache) has(name entryName) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.entries[name] != nil
}

// run is the fetch of one entry, from the buffer to the end.
func (c *cache) run(ctx context.Context, e *entry, q request, ahead bool) {
	defer e.cancel()
	var sealed []byte
	err := c.wait(ctx, e, q.size)
	if err == nil {
		sealed, err = q.fetch(ctx, e.buffer[:q.size])
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	e.sealed, e.err = sealed, err
	if ahead {
		c.queue.fetching--
	}
	if err != nil || q.saves {
		c.endAhead(e)
	}
	if err != nil {
		c.free(e.buffer)
		e.buffer = nil
		delete(c.entries, e.entryName)
	}
	close(e.ready)
	c.wake()
}

// wait gets the entry a buffer.
func (c *cache) wait(ctx context.Context, e *entry, size int64) error {
	for e.buffer == nil {
		c.mu.Lock()
		e.buffer = c.take(size, true)
		idle := c.idle
		c.mu.Unlock()
		if e.buffer != nil {
			break
		}
		select {
		case <-idle:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return ctx.Err()
}

// openedRoom is what an opened section keeps decrypted. Segments that are neither short nor full have no limit
// on their number, so each counts for that much more.
const openedRoom = 9 * 64 << 10

// bufferFor rounds a length up to pages. Long segments get buffers of one length, which are used again.
func bufferFor(size int64) int64 {
	const page = 4 << 10
	if size > wholeLimit/2 {
		return fullBuffer
	}
	if size > shortLimit {
		size += openedRoom
	}
	return (max(size, 1) + page - 1) / page * page
}

// take returns a buffer for so many bytes, or nil if there is no room. What was fetched ahead
// gives up its room only by force.
func (c *cache) take(size int64, force bool) []byte {
	size = bufferFor(size)
	for {
		full := c.taken+size > c.room
		if !full && len(c.entries)-c.queue.unread < c.keep {
			break
		}
		e := c.oldest(force && full)
		if e == nil && full {
			return nil
		}
		if e == nil {
			break
		}
		delete(c.entries, e.entryName)
		c.evicted(e)
		c.endAhead(e)
		if int64(len(e.buffer)) == size {
			return e.buffer
		}
		c.free(e.buffer)
	}
	c.taken += size
	return allocBig(int(size))
}

// oldest returns the first entry to go among those that are not read now, or nil.
func (c *cache) oldest(alsoAhead bool) (oldest *entry) {
	for _, e := range c.entries {
		if e.refs > 0 || e.sealed == nil {
			continue
		}
		if !alsoAhead && (e.ahead || c.isInUse(e)) {
			continue
		}
		if oldest == nil || c.goesBefore(e, oldest) {
			oldest = e
		}
	}
	return oldest
}

func (c *cache) free(buffer []byte) {
	if buffer != nil {
		c.taken -= int64(len(buffer))
		freeBig(buffer)
	}
}

// leave ends one use. A fetch that nobody waits for any more is stopped; leave
// reports whether that has happened to this entry.
func (c *cache) leave(e *entry) (abandoned bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e.refs--; e.refs > 0 {
		return e.abandoned
	}
	if e.sealed == nil && e.err == nil {
		e.abandoned = true
		e.cancel()
	}
	if c.over && c.entries[e.entryName] == e && e.sealed != nil {
		c.drop(e)
	}
	c.wake()
	return e.abandoned
}

// serve counts what was read from an entry.
func (c *cache) serve(e *entry, n int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e.served += n
	c.touch(e)
}

func (c *cache) touch(e *entry) {
	c.tick++
	e.used = c.tick
}

func (c *cache) wake() {
	close(c.idle)
	c.idle = make(chan struct{})
	c.advance()
}

// stop ends all fetches.
func (c *cache) stop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.queue.order, c.queue.requests = nil, nil
	for _, e := range c.entries {
		e.cancel()
	}
}

// clear gives the buffers back, once the fetches have ended. One that is still read goes when it is released.
func (c *cache) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.over = true
	for _, e := range c.entries {
		if e.refs == 0 {
			c.drop(e)
		}
	}
}

func (c *cache) drop(e *entry) {
	delete(c.entries, e.entryName)
	c.free(e.buffer)
}
