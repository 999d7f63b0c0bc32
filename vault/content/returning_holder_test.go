//go:build slow

package content

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
)

// Right after an undo a reader waits for the holder, and later its "not found" still proves nothing.
func TestShardOnItsWayBack(t *testing.T) {
	back := shardrpc.Ref{Segment: ident.SumDagCBOR([]byte("undone"))}
	for _, c := range []struct {
		ref   shardrpc.Ref
		takes time.Duration
		want  error
	}{{back, time.Second, nil}, {back, time.Hour, shardrpc.ErrInternal}, {shardrpc.Ref{}, time.Second, shardrpc.ErrNotFound}} {
		synctest.Test(t, func(t *testing.T) {
			undone := time.Now()
			h := holder{returning: ReturningOf(map[ident.CID]time.Time{back.Segment: undone}, time.Now)}
			_, err := h.read(t.Context(), c.ref, func() ([]byte, error) {
				if time.Since(undone) < c.takes {
					return nil, shardrpc.ErrNotFound
				}
				return nil, nil
			})
			if !errors.Is(err, c.want) || time.Since(undone) > returnWait {
				t.Errorf("%+v: %v after %v", c, err, time.Since(undone))
			}
		})
	}
}

func TestAReaderThatStaysOpenNamesALossAfterTheLimit(t *testing.T) {
	back := shardrpc.Ref{Segment: ident.SumDagCBOR([]byte("undone"))}
	undone := time.Now()
	now := undone
	h := holder{returning: ReturningOf(map[ident.CID]time.Time{back.Segment: undone}, func() time.Time { return now })}
	for _, c := range []struct {
		after time.Duration
		want  error
	}{{0, errNotBack}, {returnLimit - time.Second, errNotBack}, {returnLimit, shardrpc.ErrNotFound}} {
		synctest.Test(t, func(t *testing.T) {
			now = undone.Add(c.after) // and stands still during the read
			_, err := h.read(t.Context(), back, func() ([]byte, error) { return nil, shardrpc.ErrNotFound })
			if !errors.Is(err, c.want) {
				t.Errorf("%v after the undo: %v, want %v", c.after, err, c.want)
			}
		})
	}
}

// lateHolder has its shards from some time on.
type lateHolder struct {
	shardrpc.Holder
	from time.Time
}

func (h lateHolder) Has(_ context.Context, refs []shardrpc.Ref) ([]bool, error) {
	return slices.Repeat([]bool{!time.Now().Before(h.from)}, len(refs)), nil
}

func TestOnlyAShardOnItsWayBackIsAskedForAgain(t *testing.T) {
	back := shardrpc.Ref{Segment: ident.SumDagCBOR([]byte("undone"))}
	for _, c := range []struct {
		ref          shardrpc.Ref
		takes, waits time.Duration
		want         bool
	}{{back, time.Second, time.Second, true}, {back, time.Hour, returnWait, false}, {shardrpc.Ref{}, time.Second, 0, false}} {
		synctest.Test(t, func(t *testing.T) {
			undone := time.Now()
			h := holder{lateHolder{from: undone.Add(c.takes)}, ReturningOf(map[ident.CID]time.Time{back.Segment: undone}, time.Now)}
			has, err := h.Has(t.Context(), []shardrpc.Ref{c.ref})
			if err != nil || has[0] != c.want || time.Since(undone) != c.waits {
				t.Errorf("%+v: %v, %v after %v", c, has, err, time.Since(undone))
			}
		})
	}
}
