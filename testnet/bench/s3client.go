package bench

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/gateway/s3/s3conn"
	"holdfast/s3key"
)

const (
	s3Clients       = 16
	requestPatience = 10 * time.Minute
)

// endpoint is an S3 server on loopback.
type endpoint struct {
	addr       string // HOST:PORT
	id, secret string
	pid        int
	nodes      nodes // that work for it
}

// s3Client is one of the clients of a load.
type s3Client struct {
	*s3conn.Conn
	number int
}

// expect gets an object and compares it.
func (c *s3Client) expect(target string, content []byte) error {
	got, err := c.Get(target)
	if err == nil && !bytes.Equal(got, content) {
		return fmt.Errorf("GET %s: %w", target, ErrDiffers)
	}
	return err
}

// load is a number of requests. With a duration it goes on until that has passed too.
type load struct {
	clients  int
	requests int
	duration time.Duration
	do       func(c *s3Client, i int) error // i counts the requests of all clients from 0
}

// effect is what a load took. CPU is in seconds.
type effect struct {
	requests                     int
	seconds                      float64
	serverCPU, nodesCPU, loadCPU float64
}

// used returns the CPU so far.
func (e endpoint) used() effect {
	server, _ := processCPU(e.pid) // it is 0 where it is not known
	return effect{serverCPU: server, nodesCPU: e.nodes.cpu(), loadCPU: ownCPU()}
}

// run applies a load. The first error ends it.
func (e endpoint) run(ctx context.Context, l load) (effect, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var clients sync.WaitGroup
	var next atomic.Int64
	before, begun := e.used(), time.Now()
	for number := range l.clients {
		clients.Go(func() {
			conn, err := s3conn.Dial(ctx, e.addr, s3key.Key{ID: e.id, Secret: e.secret})
			c := &s3Client{conn, number}
			for err == nil {
				i := next.Load()
				if i >= int64(l.requests) && time.Since(begun) >= l.duration {
					return
				}
				if next.CompareAndSwap(i, i+1) {
					err = l.do(c, int(i))
				}
			}
			cancel(err)
		})
	}
	clients.Wait()
	took, after := time.Since(begun), e.used()
	return effect{
		requests: int(next.Load()), seconds: took.Seconds(),
		serverCPU: after.serverCPU - before.serverCPU, nodesCPU: after.nodesCPU - before.nodesCPU, loadCPU: after.loadCPU - before.loadCPU,
	}, context.Cause(ctx)
}

// makeBucket makes the bucket of the small and the large objects.
func (e endpoint) makeBucket(ctx context.Context) error {
	_, err := e.run(ctx, load{clients: 1, requests: 1, do: func(c *s3Client, _ int) error { return c.Put("/bench", nil) }})
	return err
}
