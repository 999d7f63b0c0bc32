package object

import (
	"context"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
)

// This file holds the rule of when a writer sends only k rows of a segment, and to which nodes.
//
// SPEC: A writer asks for builds if sending those rows would take more than a second, and waits for them as long as sending would take.

// Offer is what a node does so that a writer can send once.
type Offer int

// The offers. A node without one is sent its row, and is no source.
const (
	Serves Offer = iota + 1 // its row, to builders
	Builds                  // its row, or serves it; only members may read other rows
)

// Builders is a writer's way to nodes that build rows. Its functions are called by several goroutines at once.
type Builders struct {
	Offers func() map[ident.PublicKey]Offer
	Build  func(ctx context.Context, node ident.PublicKey, b shardrpc.Build) error
	Always bool // also where sending is faster
}

const (
	leastOnce   = 1 << 20         // bytes of a segment: a smaller one is not worth a round trip
	leastSaving = time.Second     // of the uplink's time
	onceSlack   = 2 * time.Second // added to each wait, for round trips and flushes
	forcedSlack = time.Minute     // the same under Builders.Always
	shunFor     = 5 * time.Minute // after a node was late or has failed
)

// uplink is what a writer has learned about sending once. It is safe for concurrent use.
type uplink struct {
	Builders
	// turn lets one segment send its sources at a time. Segments that shared the line would end together, and
	// leave it idle while they are built.
	turn chan struct{}

	mu      sync.Mutex
	rate    float64       // bytes a second while the last sources were sent; 0 is not known
	took    time.Duration // by the slowest of them
	shunned map[ident.PublicKey]time.Time
}

func newUplink(b *Builders) *uplink {
	if b == nil {
		return nil
	}
	return &uplink{Builders: *b, turn: make(chan struct{}, 1), shunned: map[ident.PublicKey]time.Time{}}
}

// roles chooses k sources, and the rows that are built from them. Without such rows it returns nothing.
// Nodes that cannot build are the first sources; zero keys have no role.
func (u *uplink) roles(nodes []ident.PublicKey, k int) (sources []shardrpc.Source, built []int) {
	offers := u.Offers()
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, offer := range []Offer{Serves, Builds} {
		for row, node := range nodes {
			switch {
			case offers[node] != offer || time.Now().Before(u.shunned[node]):
			case len(sources) < k:
				sources = append(sources, shardrpc.Source{Row: row, Node: node})
			case offer == Builds:
				built = append(built, row)
			}
		}
	}
	if len(built) == 0 {
		return nil, nil
	}
	return sources, built
}

// worth reports whether so many bytes are better built than sent, and how long their builds may take.
// While the rate is not known they may be.
func (u *uplink) worth(bytes int) (limit time.Duration, yes bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.rate == 0 {
		return u.slack(), true
	}
	sending := time.Duration(float64(bytes) / u.rate * float64(time.Second))
	return sending + u.slack(), u.Always || sending > leastSaving
}

// late returns the age at which a source's row is no longer waited for. Took is the longest time that
// another source of the segment has needed, 0 if none has its row yet.
func (u *uplink) late(took time.Duration) time.Duration {
	u.mu.Lock()
	defer u.mu.Unlock()
	if took == 0 {
		took = max(u.took, time.Minute)
	}
	return 2*took + u.slack()
}

func (u *uplink) slack() time.Duration {
	if u.Always {
		return forcedSlack
	}
	return onceSlack
}

// measured notes that so many bytes have left within a span, in which the slowest source took that long.
func (u *uplink) measured(bytes int64, span, took time.Duration) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.rate, u.took = float64(bytes)/max(span, time.Microsecond).Seconds(), took
}

// shun gives a node no role for a while. It still gets its rows.
func (u *uplink) shun(node ident.PublicKey) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.shunned[node] = time.Now().Add(shunFor)
}
