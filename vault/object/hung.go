package object

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
)

// This file holds the rule of when a reader stops waiting for a node. Each file that needs one that hangs
// would cost a time-out, and the files that can be read would wait behind them.

const (
	hungAfter = 3                // time-outs, one after another, while other nodes answer
	hungWait  = 2 * time.Second  // a failure that comes sooner is no time-out
	hungPause = 30 * time.Second // until the node is asked again
)

var errHung = errors.New("not asked again yet")

// whenHung calls late if the holder of a row straggles while n bytes are asked of it. Long answers are
// left to their pace: a short stall of the connection is not worth the loss of what has come.
func (r *Reader) whenHung(t *target, row int, n int64, late func()) (stop func()) {
	if r.cfg.Stragglers == nil || n > shortLimit {
		return func() {}
	}
	var others []ident.PublicKey
	for i := range t.n() {
		if node := t.node(i); !node.IsZero() && node != t.node(row) {
			others = append(others, node)
		}
	}
	return r.cfg.Stragglers.Hedge(t.node(row), others, late)
}

// hanger is a node that cannot be reached or, with a segment, one of its shards: a bad sector says
// nothing of the others.
type hanger struct {
	node    ident.PublicKey
	segment ident.CID
}

// timeouts are those of one hanger since its last answer.
type timeouts struct {
	count int
	last  time.Time
	err   error
}

// hung is safe for concurrent use.
type hung struct {
	line  Line
	mu    sync.Mutex
	nodes map[hanger]timeouts
}

// withoutHung returns holders whose reads fail at once while their node hangs.
func withoutHung(holder func(ident.PublicKey) shardrpc.Holder, line Line) func(ident.PublicKey) shardrpc.Holder {
	h := &hung{line: line, nodes: map[hanger]timeouts{}}
	return func(node ident.PublicKey) shardrpc.Holder { return awaited{holder(node), node, h} }
}

func (h *hung) read(ctx context.Context, shard hanger, ask func() ([]byte, error)) ([]byte, error) {
	node, begun := hanger{node: shard.node}, time.Now()
	if err := h.paused(node, shard); err != nil {
		return nil, err
	}
	p, err := ask()
	timedOut, blamed := onTheWay(err) && ctx.Err() == nil && time.Since(begun) >= hungWait && h.line.InReach(ctx), node
	if errors.Is(err, rpc.ErrTimeout) || errors.Is(err, rpc.ErrBroken) { // there was a stream
		blamed = shard
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if t := h.nodes[blamed]; timedOut && !t.last.After(begun) {
		h.nodes[blamed] = timeouts{t.count + 1, time.Now(), err}
	} else if !onTheWay(err) && ctx.Err() == nil {
		delete(h.nodes, node)
		delete(h.nodes, shard)
	}
	return p, err
}

func (h *hung) paused(some ...hanger) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, one := range some {
		if t := h.nodes[one]; t.count >= hungAfter && time.Since(t.last) < hungPause {
			return fmt.Errorf("%w; %w", t.err, errHung)
		}
	}
	return nil
}

// awaited is a holder under that rule.
type awaited struct {
	shardrpc.Holder
	node ident.PublicKey
	hung *hung
}

func (a awaited) Get(ctx context.Context, ref shardrpc.Ref, want ident.CID, size int64, dst []byte) ([]byte, error) {
	return a.hung.read(ctx, hanger{a.node, ref.Segment}, func() ([]byte, error) { return a.Holder.Get(ctx, ref, want, size, dst) })
}

func (a awaited) Range(ctx context.Context, ref shardrpc.Ref, want ident.CID, size, off, n int64, dst []byte) ([]byte, error) {
	return a.hung.read(ctx, hanger{a.node, ref.Segment}, func() ([]byte, error) { return a.Holder.Range(ctx, ref, want, size, off, n, dst) })
}
