package s3

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"
)

// Limits of the server.
const (
	maxHeaderBytes = 32 << 10
	headerTime     = 20 * time.Second // also for the TLS handshake
	idleTime       = 2 * time.Minute
	maxConnections = 1024
)

// NewServer returns a server with limits on headers, connections and idle time. It speaks HTTP/1.1 only,
// as S3 does, so the limit on connections is also one on requests.
func NewServer(h http.Handler) *http.Server {
	var protocols http.Protocols
	protocols.SetHTTP1(true)
	all := newConnections(maxConnections)
	return &http.Server{
		Handler: continueEmpty(h), Protocols: &protocols, ConnState: all.change, ConnContext: all.accept,
		MaxHeaderBytes: maxHeaderBytes, ReadHeaderTimeout: headerTime, IdleTimeout: idleTime,
	}
}

// connections limits how many are open. Beyond the limit, each new one displaces another.
type connections struct {
	limit int

	mu    sync.Mutex
	clock uint64
	open  map[net.Conn]connection
}

type connection struct {
	since        uint64 // when it got or ended a request
	busy, signed bool

	// These are set if it is signed.
	tenant tenant
	cancel context.CancelFunc
}

type protectKey struct{}

func newConnections(limit int) *connections {
	return &connections{limit: limit, open: map[net.Conn]connection{}}
}

func (all *connections) accept(ctx context.Context, conn net.Conn) context.Context {
	limitUnsent(beneathTLS(conn))
	return context.WithValue(ctx, protectKey{}, func(t tenant, cancel context.CancelFunc) {
		all.mu.Lock()
		defer all.mu.Unlock()
		if c, open := all.open[conn]; open {
			all.open[conn] = connection{since: c.since, busy: true, signed: true, tenant: t, cancel: cancel}
		}
	})
}

// protect counts the connection of a request for a tenant until that request ends. Cancel is called if it is displaced.
func protect(ctx context.Context, t tenant, cancel context.CancelFunc) {
	if mark, ok := ctx.Value(protectKey{}).(func(tenant, context.CancelFunc)); ok {
		mark(t, cancel)
	}
}

func (all *connections) change(conn net.Conn, state http.ConnState) {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.clock++
	if _, open := all.open[conn]; state == http.StateNew || open && (state == http.StateIdle || state == http.StateActive) {
		all.open[conn] = connection{since: all.clock, busy: state == http.StateActive}
	} else {
		delete(all.open, conn)
	}
	if len(all.open) <= all.limit {
		return
	}
	conn = all.displaced()
	if c := all.open[conn]; c.signed {
		defer c.cancel()
	}
	delete(all.open, conn)
	_ = beneathTLS(conn).Close() // that of TLS would write, and could wait
}

// displaced chooses the connection that must go. A few may wait or lack a key, since they may have only just come,
// or be a balancer's checks.
func (all *connections) displaced() net.Conn {
	for _, busy := range []bool{false, true} {
		if conn, n := all.oldest(busy); n > all.limit/16 {
			return conn
		}
	}
	return all.newestOfBusiest()
}

// newestOfBusiest returns the newest request of the tenant that has the most, in the group that has the most.
func (all *connections) newestOfBusiest() (newest net.Conn) {
	held := loads{}
	for _, c := range all.open {
		if c.signed {
			held.add(c.tenant, 1)
		}
	}
	var highest [3]int64
	for conn, c := range all.open {
		rank := [3]int64{held.ofGroup(c.tenant), held[c.tenant], int64(c.since)}
		if slices.Compare(rank[:], highest[:]) > 0 {
			newest, highest = conn, rank
		}
	}
	return newest
}

// oldest returns the first of the waiting connections, or of those with a request without a key, and their number.
func (all *connections) oldest(busy bool) (first net.Conn, n int) {
	for conn, c := range all.open {
		if c.busy == busy && !c.signed {
			if n++; first == nil || c.since < all.open[first].since {
				first = conn
			}
		}
	}
	return first, n
}

func beneathTLS(conn net.Conn) net.Conn {
	if secure, ok := conn.(*tls.Conn); ok {
		return secure.NetConn()
	}
	return conn
}
