package s3

import (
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
	return &http.Server{
		Handler: h, Protocols: &protocols, ConnState: newConnections(maxConnections).change,
		MaxHeaderBytes: maxHeaderBytes, ReadHeaderTimeout: headerTime, IdleTimeout: idleTime,
	}
}

// connections limits how many are open. A new one displaces the one that has waited longest for a request,
// so silent clients cannot lock others out. If all others are busy, the new one is closed.
type connections struct {
	limit int

	mu    sync.Mutex
	clock uint64
	since map[net.Conn]uint64 // when it began to wait; 0 while it has a request
}

func newConnections(limit int) *connections {
	return &connections{limit: limit, since: map[net.Conn]uint64{}}
}

func (all *connections) change(conn net.Conn, state http.ConnState) {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.clock++
	switch _, open := all.since[conn]; {
	case state == http.StateNew, state == http.StateIdle && open:
		all.since[conn] = all.clock
	case state == http.StateActive && open:
		all.since[conn] = 0
	default:
		delete(all.since, conn)
	}
	if len(all.since) <= all.limit {
		return
	}
	for other, since := range all.since {
		if since != 0 && since < all.since[conn] {
			conn = other
		}
	}
	delete(all.since, conn)
	if secure, ok := conn.(*tls.Conn); ok { // its Close would write, and could wait
		conn = secure.NetConn()
	}
	_ = conn.Close()
}
