package rpc

import (
	"bufio"
	"io"
	"sync"

	"holdfast/internal/ident"
)

// Gate counts what a server's peers have under way. All streams of one server go
// through one gate.
type Gate struct {
	limits  Limits
	buffers sync.Pool // of *bufio.Writer

	mu    sync.Mutex
	all   load
	peers map[ident.PublicKey]*load
	from  map[string]load // by source
}

type load struct {
	requests int
	bytes    int64
}

// answerBuffer collects the small pieces of a raw answer. It is as long as a frame
// of the muxer.
const answerBuffer = 64 << 10

// NewGate makes the gate of a server.
func NewGate(l Limits) *Gate {
	g := &Gate{limits: l.withDefaults(), peers: make(map[ident.PublicKey]*load), from: make(map[string]load)}
	g.buffers.New = func() any { return bufio.NewWriterSize(io.Discard, answerBuffer) }
	return g
}

// sourceOf names the subnet that a stream comes from, or is "" if the stream does not say.
func sourceOf(s Stream) string {
	if known, ok := s.(interface{ Source() string }); ok {
		return known.Source()
	}
	return ""
}

// exceedsShare reports whether a subnet would have too much with more. Keys cost nothing, so the limits
// for a peer alone keep no room for others. The lock is held.
//
// SPEC: A subnet may have three times as many requests, and as much memory, as remain
func (g *Gate) exceedsShare(source string, requests int, bytes int64) bool {
	own := g.from[source]
	return source != "" && (requests > 0 && own.requests+requests > 3*(g.limits.Requests-g.all.requests-requests) ||
		bytes > 0 && own.bytes+bytes > 3*(g.limits.Bytes-g.all.bytes-bytes))
}

// count adds to the load of a subnet. The lock is held.
func (g *Gate) count(source string, requests int, bytes int64) {
	own := g.from[source]
	if g.from[source] = (load{own.requests + requests, own.bytes + bytes}); g.from[source] == (load{}) {
		delete(g.from, source)
	}
}

// take counts one more request, or n more bytes, of a peer if there is room.
func (g *Gate) take(peer ident.PublicKey, source string, requests int, bytes int64) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	l := g.peers[peer]
	if l == nil {
		l = &load{}
	}
	if l.requests+requests > g.limits.PeerRequests || l.bytes+bytes > g.limits.PeerBytes ||
		g.all.requests+requests > g.limits.Requests || g.all.bytes+bytes > g.limits.Bytes || g.exceedsShare(source, requests, bytes) {
		return false
	}
	g.count(source, requests, bytes)
	l.requests += requests
	l.bytes += bytes
	g.all.requests += requests
	g.all.bytes += bytes
	g.peers[peer] = l
	return true
}

// give takes back what take has counted.
func (g *Gate) give(peer ident.PublicKey, source string, requests int, bytes int64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	l := g.peers[peer]
	g.count(source, -requests, -bytes)
	l.requests -= requests
	l.bytes -= bytes
	g.all.requests -= requests
	g.all.bytes -= bytes
	if *l == (load{}) {
		delete(g.peers, peer)
	}
}
