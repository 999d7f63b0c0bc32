package s3

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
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

// connections limits how many are open. A new one displaces the one that has waited longest for a request, so silent
// clients cannot lock others out. If few are waiting, and so may have only just come, it displaces the oldest request
// without a key instead. If all others have a request with a key, the new one is closed.
type connections struct {
	limit int

	mu    sync.Mutex
	clock uint64
	open  map[net.Conn]connection
}

type connection struct {
	since        uint64 // when it got or ended a request
	busy, signed bool
}

type protectKey struct{}

func newConnections(limit int) *connections {
	return &connections{limit: limit, open: map[net.Conn]connection{}}
}

func (all *connections) accept(ctx context.Context, conn net.Conn) context.Context {
	limitUnsent(beneathTLS(conn))
	return context.WithValue(ctx, protectKey{}, func() {
		all.mu.Lock()
		defer all.mu.Unlock()
		if _, open := all.open[conn]; open {
			all.open[conn] = connection{busy: true, signed: true}
		}
	})
}

// protect keeps the connection of a request from being displaced until that request ends.
func protect(ctx context.Context) {
	if mark, ok := ctx.Value(protectKey{}).(func()); ok {
		mark()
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
	conn, waiting := all.oldest(false)
	if unsigned, n := all.oldest(true); n > 0 && waiting <= all.limit/16 {
		conn = unsigned
	}
	delete(all.open, conn)
	_ = beneathTLS(conn).Close() // that of TLS would write, and could wait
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
