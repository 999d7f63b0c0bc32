package s3

import (
	"context"
	"net/http"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"holdfast/bucket/table"
	"holdfast/gateway/spool"
	machine "holdfast/internal/system/memory"
)

const (
	smallBody    = 64 << 10 // needs no share: the limit on connections bounds these
	downloadCost = 8 << 20  // the record that the store holds for a long download, sealed and opened
	listingCost  = 1 << 20
	crampedWait  = 30 * time.Second
)

// budget is what some requests may hold in buffers together. No request waits for a share that another one holds
// while it waits for its client.
type budget struct {
	// direct is for buffers that are filled from a client or sent to it. A request that gets none at once uses a spool.
	direct *semaphore.Weighted
	// single is like direct, for the next few downloads. They read one chunk at a time. It may be nil.
	single *semaphore.Weighted
	// These are held only while the gateway and the nodes work. Transfers of at most one chunk do not queue behind long ones.
	short, long *semaphore.Weighted
	// starts is room in the spools for the first turns of downloads. It is only tried.
	starts *semaphore.Weighted
	// transfers keeps one tenant from taking all of the spools, or of direct while the disk has no room for those.
	transfers *transfers
}

// memory has separate budgets, so that a client which pipes downloads into uploads cannot block itself, and anonymous
// readers cannot block those with a key.
type memory struct {
	receive, send, anonymous, copies budget
	small, large                     *sync.Pool // of *[]byte
}

func newMemory() memory {
	pool := func(size int) *sync.Pool {
		return &sync.Pool{New: func() any { b := make([]byte, size); return &b }}
	}
	// A budget that is waited for must hold the largest share, however little memory there is.
	mib := func(small, roomy int64) *semaphore.Weighted {
		return semaphore.NewWeighted(machine.Pick(small, small, roomy) << 20)
	}
	const xml, download = xmlCost * maxListXML >> 20, downloadCost >> 20
	m := memory{
		receive:   budget{direct: mib(xml, 48), short: mib(xml, xml), long: mib(xml, 16), transfers: newTransfers()},
		send:      budget{direct: mib(2*download, 96), single: mib(4, 16), short: mib(download, 16), long: mib(download, 32), starts: mib(128, 128), transfers: newTransfers()},
		anonymous: budget{direct: mib(xml, 32), short: mib(download, 8), long: mib(xml, 24), starts: mib(64, 64)},
		small:     pool(smallBody), large: pool(table.ChunkSize),
	}
	m.copies = budget{direct: m.send.direct, short: m.send.short, long: mib(download, 32), transfers: m.send.transfers}
	return m
}

// share is memory from a budget. Its zero value holds none.
type share struct {
	of     *semaphore.Weighted
	bytes  int64
	direct bool
}

func (s *share) release() {
	if s.of != nil {
		s.of.Release(s.bytes)
	}
	*s = share{}
}

func (c *call) own(b budget) budget {
	if c.who == nil {
		return c.memory.anonymous
	}
	return b
}

// tryDirect returns a direct share, or none if the client is slow or the budget is used up. Only while the disk has no
// room for spools does it wait for one.
func (c *call) tryDirect(b budget, bytes int64) (share, error) {
	if bytes <= smallBody {
		return share{direct: true}, nil
	}
	if err := c.admit(b); err != nil {
		return share{}, err
	}
	of := c.own(b).direct
	if c.cramped = !spool.HasRoom(c.config.SpoolDir, c.who == nil); c.cramped {
		ctx, cancel := context.WithTimeout(c.ctx(), crampedWait)
		defer cancel()
		if of.Acquire(ctx, bytes) != nil {
			return share{}, refuse(http.StatusServiceUnavailable, "SlowDown", "Too many transfers are running. Try again.")
		}
	} else if c.slow() || !of.TryAcquire(bytes) {
		return share{}, nil
	}
	return share{of, bytes, true}, nil
}

// forOneChunk returns a share for one turn of a download. It is direct if that can be had at once, which saves the spool.
func (c *call) forOneChunk(bytes, length int64) (share, error) {
	if of := c.own(c.memory.send).single; of != nil && !c.slow() && of.TryAcquire(bytes) {
		return share{of, bytes, true}, nil
	}
	return c.await(c.memory.send, bytes, length)
}

// mustSpool reports whether the request has to give up its direct share.
func (c *call) mustSpool() bool { return c.slow() && !c.cramped }

// await waits for a share to work on a transfer of some length. The caller releases it before it waits for the client.
func (c *call) await(b budget, bytes, length int64) (share, error) {
	of := c.own(b).long
	if length < table.ChunkSize {
		of = c.own(b).short
	}
	if err := of.Acquire(c.ctx(), bytes); err != nil {
		return share{}, err
	}
	return share{of: of, bytes: bytes}, nil
}

// reserve replaces the request's share by one of either kind.
func (c *call) reserve(b budget, bytes, length int64) (err error) {
	c.reserved.release()
	if c.reserved, err = c.tryDirect(b, bytes); err == nil && !c.reserved.direct {
		c.reserved, err = c.await(b, bytes, length)
	}
	return err
}

// deliver sends bytes of the response. What the request may not keep in memory meanwhile stays in the spool until flush.
func (c *call) deliver(p []byte) error {
	for len(p) > 0 && c.spool.Len() == 0 && (c.reserved.direct && !c.mustSpool() || c.reserved.of == nil && len(p) <= smallBody) {
		n, err := c.Write(p[:min(len(p), sendStep)])
		if p = p[n:]; err != nil {
			return err
		}
	}
	return c.spool.Hold(&c.wire, p)
}

// flush releases the request's share, and then sends what is in the spool.
func (c *call) flush() error {
	c.reserved.release()
	_, err := c.spool.WriteTo(&c.wire)
	return err
}
