package object

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
)

// smallLine is a line that all holders share. Time passes as it would on a real one.
type smallLine struct {
	rate           int64         // bytes a second
	turn           chan struct{} // one piece passes after another
	sent, received atomic.Int64
	cut            func() bool // nil: never
	away           atomic.Int64
}

func newSmallLine(rate int64) *smallLine {
	return &smallLine{rate: rate, turn: make(chan struct{}, 1), cut: func() bool { return false }}
}

func (l *smallLine) Sent() int64     { return l.sent.Load() }
func (l *smallLine) Received() int64 { return l.received.Load() }

func (l *smallLine) Silent() time.Duration {
	if l.cut() {
		return time.Minute
	}
	return 0
}

func (l *smallLine) InReach(context.Context) bool { return !l.cut() }

func (l *smallLine) Await(ctx context.Context) error {
	l.away.Add(1)
	for l.cut() {
		time.Sleep(time.Second)
	}
	return nil
}

// pass lets n bytes pass beside others, and counts them. It keeps to the deadlines of the
// protocol.
func (l *smallLine) pass(ctx context.Context, n int64, count *atomic.Int64) error {
	const piece = 16 << 10
	begun := time.Now()
	for at := int64(0); at < n; at += piece {
		if at%stride == 0 {
			begun = time.Now()
		}
		l.turn <- struct{}{}
		time.Sleep(time.Second * time.Duration(min(n-at, piece)) / time.Duration(l.rate))
		<-l.turn
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case l.cut():
			return fmt.Errorf("%w: the line is cut", rpc.ErrBroken)
		case time.Since(begun) > time.Minute:
			return rpc.ErrTimeout
		}
		count.Add(min(n-at, piece))
	}
	return nil
}

// behind is a holder at the other end of the line.
type behind struct {
	shardrpc.Holder
	line *smallLine
}

func (b behind) Put(ctx context.Context, nonce shardrpc.Nonce, index int, descriptor, row []byte) error {
	if err := b.line.pass(ctx, int64(len(row)), &b.line.sent); err != nil {
		return err
	}
	return b.Holder.Put(ctx, nonce, index, descriptor, row)
}

func (b behind) Get(ctx context.Context, ref shardrpc.Ref, want ident.CID, size int64, dst []byte) ([]byte, error) {
	if err := b.line.pass(ctx, size, &b.line.received); err != nil {
		return nil, err
	}
	return b.Holder.Get(ctx, ref, want, size, dst)
}

func (b behind) Range(ctx context.Context, ref shardrpc.Ref, want ident.CID, size, off, n int64, dst []byte) ([]byte, error) {
	if err := b.line.pass(ctx, n, &b.line.received); err != nil {
		return nil, err
	}
	return b.Holder.Range(ctx, ref, want, size, off, n, dst)
}

func (b behind) Receipt(ctx context.Context, nonce shardrpc.Nonce, refs []shardrpc.Ref) (ident.Signed, error) {
	if b.line.cut() {
		return ident.Signed{}, rpc.ErrBroken
	}
	return b.Holder.Receipt(ctx, nonce, refs)
}

func (b *bed) over(l *smallLine) func(*WriterConfig) {
	return func(c *WriterConfig) {
		c.Line, c.Patience = l, 0
		c.Holder = func(node ident.PublicKey) shardrpc.Holder { return behind{b.net.Holder(node), l} }
	}
}

// Every row arrives over a line that could not carry all of them at once, and the line is
// not idle meanwhile. A fast one is not held back.
func TestSmallLine(t *testing.T) {
	code := erasure.Code{K: 2, N: 20}
	for _, rate := range []int64{30_000, 1_000_000, 1_000_000_000} {
		bubble(t, func(t *testing.T) {
			b, line := newBed(t, code, 0), newSmallLine(rate)
			w := b.writer(b.over(line))
			begun := time.Now()
			b.store(w, noise(1<<20, 1))
			c := b.finish(w)
			took := time.Since(begun)
			if c.Incomplete != 0 {
				t.Errorf("%d bytes a second: %d shards are missing", rate, c.Incomplete)
			}
			if ideal := time.Second * time.Duration(line.sent.Load()) / time.Duration(rate); took > ideal*10/9+100*time.Millisecond {
				t.Errorf("%d bytes a second: took %v for %d bytes, which is %v", rate, took, line.sent.Load(), ideal)
			}
		})
	}
}

// While the line is cut a commit waits, however long, and no holder is to blame.
func TestCutLine(t *testing.T) {
	for _, away := range []time.Duration{8 * time.Second, 90 * time.Second, time.Hour} {
		bubble(t, func(t *testing.T) {
			b, line := newBed(t, erasure.Code{K: 2, N: 5}, 0), newSmallLine(125_000)
			begun := time.Now()
			line.cut = func() bool {
				d := time.Since(begun)
				return d > 5*time.Second && d < 5*time.Second+away || d > 2*time.Hour && d < 2*time.Hour+away
			}
			w := b.writer(b.over(line))
			b.store(w, noise(1<<20, 1))
			if _, err := w.Flush(t.Context()); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Until(begun.Add(2*time.Hour + time.Second))) // the line goes again before the end
			c, err := w.Finish(t.Context(), []byte("a sealed snapshot"))
			if err != nil {
				t.Fatal(err)
			}
			if c.Incomplete != 0 || line.away.Load() < 2 {
				t.Errorf("away for %v: %d shards are missing; the line was waited for %d times", away, c.Incomplete, line.away.Load())
			}
		})
	}
}

// A read over a small line asks no other holder for what is only on its way, and goes on
// after the line was cut.
func TestReadOverSmallLine(t *testing.T) {
	for _, cut := range []time.Duration{0, time.Hour} {
		bubble(t, func(t *testing.T) {
			b, line := newBed(t, erasure.Code{K: 4, N: 8}, 0), newSmallLine(125_000)
			data := noise(4<<20, 1)
			w := b.writer()
			b.store(w, data)
			segment := b.finish(w).Segments[0].CID
			begun := time.Now()
			line.cut = func() bool { d := time.Since(begun); return d > 9*time.Second && d < 9*time.Second+cut }
			r := b.reader(func(c *ReaderConfig) {
				holder := c.Holder
				c.Hedge, c.Line = 0, line
				c.Holder = func(node ident.PublicKey) shardrpc.Holder { return behind{holder(node), line} }
			})
			if _, err := r.Whole(t.Context(), segment); err != nil {
				t.Fatal(err)
			}
			most := int64(len(data)) * 11 / 10
			if cut > 0 { // what was half on its way comes again
				most += 9 * line.rate
			}
			if got := line.received.Load(); got > most {
				t.Errorf("cut for %v: %d bytes were fetched for %d", cut, got, len(data))
			}
		})
	}
}

// justBack is a line that was cut, and was back before anybody looked.
type justBack struct{ fastLine }

func (justBack) Silent() time.Duration { return time.Minute }

// When all connections break after the line was silent, no holder is given up for that; one
// that goes on to fail is.
func TestLineWasSilent(t *testing.T) {
	for failures, missing := range map[int64]int{mostExcuses + maxStrikes - 1: 0, 1 << 30: 2} {
		bubble(t, func(t *testing.T) {
			b := newBed(t, erasure.Code{K: 2, N: 5}, 0)
			var calls [5]atomic.Int64
			w := b.writer(func(c *WriterConfig) {
				c.Line = justBack{}
				c.Holder = func(node ident.PublicKey) shardrpc.Holder {
					return flaky{b.net.Holder(node), func() error {
						for i := range calls {
							if node == b.key(i) && (i == 0 || failures < 1<<30) && calls[i].Add(1) <= failures {
								return rpc.ErrBroken
							}
						}
						return nil
					}}
				}
			})
			b.store(w, noise(smallLimit, 1))
			if c := b.finish(w); c.Incomplete != missing {
				t.Errorf("%d failures: %d shards are missing, not %d", failures, c.Incomplete, missing)
			}
		})
	}
}
