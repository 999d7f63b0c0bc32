package object

import (
	"context"
	"errors"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
	. "holdfast/p2p/shardrpc/shardrpctest"
	"holdfast/seal"
	"holdfast/vault/index"
)

// tardy answers after the others.
type tardy struct{ shardrpc.Holder }

func (h tardy) Get(ctx context.Context, ref shardrpc.Ref, want ident.CID, size int64, dst []byte) ([]byte, error) {
	time.Sleep(100 * time.Millisecond) // of the bubble's clock
	return h.Holder.Get(ctx, ref, want, size, dst)
}

func (h tardy) Range(ctx context.Context, ref shardrpc.Ref, want ident.CID, size, off, n int64, dst []byte) ([]byte, error) {
	time.Sleep(10 * time.Millisecond)
	return h.Holder.Range(ctx, ref, want, size, off, n, dst)
}

// A holder that is away cannot help where the others have lost their shards, whichever answers last.
func TestLostAlthoughOneHolderIsAway(t *testing.T) {
	bubble(t, func(t *testing.T) {
		b := newBed(t, erasure.Code{K: 2, N: 4}, 0)
		w := b.writer()
		b.store(w, noise(1000, 1))
		commit := b.finish(w)
		b.breakAll(Lost, 0, 1, 2)
		b.breakAll(Paused, 3)
		r := b.reader(func(c *ReaderConfig) {
			holder := c.Holder
			c.Holder = func(node ident.PublicKey) shardrpc.Holder {
				if node == b.key(0) {
					return tardy{holder(node)}
				}
				return holder(node)
			}
		})
		_, err := r.Whole(t.Context(), commit.Segments[0].CID)
		wantErr(t, err, ErrLost)
		segment, err := r.locate(commit.Segments[0].CID)
		if err != nil {
			t.Fatal(err)
		}
		wantErr(t, r.readPiece(t.Context(), segment, piece{row: 1, dst: make([]byte, 1)}), ErrLost)
	})
}

// A chunk is lost only if every way to it is, and it shares the fate of the index that lists it.
func TestVerdictOnAChunk(t *testing.T) {
	bubble(t, func(t *testing.T) {
		b := newBed(t, erasure.Code{K: 2, N: 4}, 0)
		w := b.writer()
		c := b.store(w, noise(1000, 1))
		b.finish(w)
		b.breakAll(Lost, 0, 1, 2)
		for _, row := range []struct {
			listed      bool
			index, want error
		}{{true, nil, ErrLost}, {true, ErrOutOfReach, ErrOutOfReach}, {false, ErrLost, ErrLost}, {false, ErrOutOfReach, ErrOutOfReach}} {
			_, err := load(b.reader(func(c *ReaderConfig) {
				c.Unlisted = func() error { return row.index }
				if !row.listed {
					c.Places = func(seal.Kind, seal.ChunkID) ([]index.Place, error) { return nil, nil }
				}
			}), c)
			if !errors.Is(err, row.want) || errors.Is(err, ErrLost) == errors.Is(err, ErrOutOfReach) {
				t.Errorf("%+v: %v", row, err)
			}
		}
	})
}
