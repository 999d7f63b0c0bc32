package object

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
	. "holdfast/p2p/shardrpc/shardrpctest"
)

type noted struct{ nodes sync.Map }

func (n *noted) Refused(node ident.PublicKey) bool { _, ok := n.nodes.Load(node); return ok }

func (n *noted) Note(node ident.PublicKey, _ int, refuses bool) {
	if refuses {
		n.nodes.Store(node, true)
	} else {
		n.nodes.Delete(node)
	}
}

type counted struct {
	shardrpc.Holder
	taken *atomic.Int64
}

func (c counted) Put(ctx context.Context, nonce shardrpc.Nonce, index int, descriptor, row []byte) error {
	err := c.Holder.Put(ctx, nonce, index, descriptor, row)
	if err == nil {
		c.taken.Add(1)
	}
	return err
}

// Where holders that are needed have no room, the next commit sends nothing to the others;
// when there is room again it is complete.
func TestRefusalsAreAskedFirst(t *testing.T) {
	for _, f := range []Fault{Full, Paused, Forbidden} {
		b, known := newBed(t, erasure.Code{K: 2, N: 5}, 0), &noted{}
		commit := func() (taken int64, err error) {
			var n atomic.Int64
			w := b.writer(func(c *WriterConfig) {
				c.Refusals = known
				c.Holder = func(node ident.PublicKey) shardrpc.Holder { return counted{b.net.Holder(node), &n} }
			})
			b.store(w, noise(smallLimit, 1))
			if _, err = w.Flush(t.Context()); err == nil {
				_, err = w.Finish(t.Context(), nil)
			}
			return n.Load(), err
		}
		b.breakAll(f, 0, 1, 2)
		if _, err := commit(); err == nil {
			t.Fatalf("%v: stored on 2 of 5 holders", f)
		}
		if taken, err := commit(); err == nil || taken != 0 {
			t.Errorf("%v: the second time %d rows were sent in vain, %v", f, taken, err)
		}
		b.breakAll(None, 0, 1, 2)
		if taken, err := commit(); err != nil || taken != 10 {
			t.Errorf("%v: with room again %d rows are stored, %v", f, taken, err)
		}
		if known.Refused(b.key(0)) {
			t.Errorf("%v: a holder that takes rows is remembered as one that refuses", f)
		}
	}
}

// A segment that finds nobody, because an earlier one was refused for want of room, fails for
// want of room as well.
func TestLaterSegmentsKnowWhy(t *testing.T) {
	b := newBed(t, erasure.Code{K: 2, N: 5}, 0)
	b.breakAll(Full, 0, 1, 2)
	w := b.writer()
	for number := range 2 {
		s := &segment{batch: w.batch, number: number}
		if err := w.code(s, noise(1000, 1), make([]byte, 3*512)); err != nil {
			t.Fatal(err)
		}
		if _, err := w.deliver(t.Context(), s); !errors.Is(err, ErrFull) {
			t.Errorf("segment %d: %v", number, err)
		}
	}
}
