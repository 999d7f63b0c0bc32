package object

import (
	"context"
	"slices"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/p2p/shardrpc"
	"holdfast/p2p/straggler"
)

// deaf are nodes that answer no probe. All others do at once.
type deaf []ident.PublicKey

func (d deaf) Life(node ident.PublicKey) (heard, due time.Time) {
	if slices.Contains(d, node) {
		return heard, due
	}
	return time.Now(), due
}

func (deaf) Lag(ident.PublicKey) time.Duration { return 0 }

func (deaf) Probe(ident.PublicKey) {}

// heldBack is a holder whose answers take some seconds, which is less than a writer's patience.
type heldBack struct {
	shardrpc.Holder
	put, receipt bool
}

func holdBack(ctx context.Context, held bool) error {
	if held {
		select {
		case <-time.After(5 * time.Second):
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

func (h heldBack) Put(ctx context.Context, nonce shardrpc.Nonce, index int, descriptor, row []byte) error {
	if err := holdBack(ctx, h.put); err != nil {
		return err
	}
	return h.Holder.Put(ctx, nonce, index, descriptor, row)
}

func (h heldBack) Receipt(ctx context.Context, nonce shardrpc.Nonce, refs []shardrpc.Ref) (ident.Signed, error) {
	if err := holdBack(ctx, h.receipt); err != nil {
		return ident.Signed{}, err
	}
	return h.Holder.Receipt(ctx, nonce, refs)
}

func TestWriterPassesOverOnlyHoldersThatHangAndAreNotNeeded(t *testing.T) {
	for name, c := range map[string]struct {
		held                heldBack
		late, deaf, missing int
	}{
		"a put hangs":              {heldBack{put: true}, 1, 1, 1},
		"a receipt hangs":          {heldBack{receipt: true}, 1, 1, 1},
		"slow but alive":           {heldBack{put: true, receipt: true}, 1, 0, 0},
		"both puts are needed":     {heldBack{put: true}, 2, 2, 0},
		"both receipts are needed": {heldBack{receipt: true}, 2, 2, 0},
	} {
		bubble(t, func(t *testing.T) {
			b := newBed(t, erasure.Code{K: 2, N: 4}, 0)
			nodes := []ident.PublicKey{b.key(0), b.key(1)}
			w := b.writer(func(cfg *WriterConfig) {
				cfg.Stragglers = straggler.New(deaf(nodes[:c.deaf]), time.Second)
				cfg.Holder = func(node ident.PublicKey) shardrpc.Holder {
					if slices.Contains(nodes[:c.late], node) {
						return heldBack{b.net.Holder(node), c.held.put, c.held.receipt}
					}
					return b.net.Holder(node)
				}
			})
			b.store(w, noise(100, 1))
			if got := b.finish(w); got.Incomplete != c.missing*len(got.Segments) {
				t.Errorf("%s: %d shards of %d segments are missing", name, got.Incomplete, len(got.Segments))
			}
		})
	}
}

// failsLater takes one row, and then has no room.
type failsLater struct {
	shardrpc.Holder
	taken *bool
}

func (h failsLater) Put(ctx context.Context, nonce shardrpc.Nonce, index int, descriptor, row []byte) error {
	if *h.taken {
		return shardrpc.ErrFull
	}
	*h.taken = true
	return h.Holder.Put(ctx, nonce, index, descriptor, row)
}

func TestWriterRecallsAStragglerThatItNeeds(t *testing.T) {
	bubble(t, func(t *testing.T) {
		b, taken := newBed(t, erasure.Code{K: 2, N: 4}, 0), false
		w := b.writer(func(cfg *WriterConfig) {
			cfg.Stragglers = straggler.New(deaf{b.key(0)}, time.Second)
			cfg.Holder = func(node ident.PublicKey) shardrpc.Holder {
				if node == b.key(1) {
					return failsLater{b.net.Holder(node), &taken}
				}
				return heldBack{Holder: b.net.Holder(node), put: node == b.key(0)}
			}
		})
		b.store(w, noise(4<<20, 1))
		got := b.finish(w).Segments
		if len(got) != 2 || !got[0].Nodes[0].IsZero() || got[1].Nodes[0] != b.key(0) {
			t.Errorf("segments: %v", got)
		}
	})
}

// mute is a holder that answers no read.
type mute struct{ shardrpc.Holder }

func (mute) Get(ctx context.Context, _ shardrpc.Ref, _ ident.CID, _ int64, _ []byte) ([]byte, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func (m mute) Range(ctx context.Context, ref shardrpc.Ref, want ident.CID, size, _, _ int64, dst []byte) ([]byte, error) {
	return m.Get(ctx, ref, want, size, dst)
}

func TestReaderPassesOverHoldersThatBeginToHang(t *testing.T) {
	bubble(t, func(t *testing.T) {
		b, data := newBed(t, erasure.Code{K: 2, N: 4}, 0), noise(100, 1)
		w := b.writer()
		content := b.store(w, data)
		b.finish(w)
		hanging := deaf{b.key(0), b.key(1)} // no answer tells the reader what is usual
		r := b.reader(func(cfg *ReaderConfig) {
			cfg.Stragglers = straggler.New(hanging, pace.FirstLimit/10)
			cfg.Holder = func(node ident.PublicKey) shardrpc.Holder {
				if slices.Contains(hanging, node) {
					return mute{b.net.Holder(node)}
				}
				return b.net.Holder(node)
			}
		})
		begun := time.Now()
		b.mustLoad(r, content, data)
		if took := time.Since(begun); took < pace.FirstLimit/10 || took > pace.FirstLimit/2 {
			t.Errorf("the read took %v", took)
		}
	})
}
