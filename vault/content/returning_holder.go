package content

import (
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/replica/releases"
)

const (
	returnWait  = 20 * time.Second // so long after an undo a reader waits: members act within seconds
	returnLimit = 2 * time.Hour    // other holders ask for undos at least once an hour
	returnEvery = 250 * time.Millisecond
)

// errNotBack is a refusal, because the holder has answered: neither it nor the line is at fault.
var errNotBack error = &rpc.Refusal{Number: 1, Err: fmt.Errorf("%w: the shard is not back from its trash yet", shardrpc.ErrInternal)}

// Returning are those that holders may still have in their trash. The zero value has none.
type Returning struct {
	undone map[ident.CID]time.Time
	now    func() time.Time
}

// ReturningIn returns the segments of a vault's recent undos.
func ReturningIn(set *releases.Set, now func() time.Time) Returning {
	return ReturningOf(set.UndoneSince(now().Add(-returnLimit)), now)
}

// ReturningOf is In for segments with the times of their undos.
func ReturningOf(undone map[ident.CID]time.Time, now func() time.Time) Returning {
	return Returning{undone, now}
}

// Has reports whether a holder that lacks a shard of the segment may yet bring it back.
func (s Returning) Has(segment ident.CID) bool {
	at, isUndone := s.undone[segment]
	return isUndone && s.now().Sub(at) < returnLimit // a gateway or a mount keeps its reader for long
}

// isAwaited reports whether the segment's undo is so recent that a reader asks again.
func (s Returning) isAwaited(segment ident.CID) bool {
	at, isUndone := s.undone[segment]
	return isUndone && s.now().Sub(at).Abs() < returnWait
}

// Awaiting returns a way to the holders that waits for these segments.
func (s Returning) Awaiting(reach func(ident.PublicKey) shardrpc.Holder) func(ident.PublicKey) shardrpc.Holder {
	return func(node ident.PublicKey) shardrpc.Holder { return s.Await(reach(node)) }
}

// Await is Awaiting for one holder.
func (s Returning) Await(h shardrpc.Holder) shardrpc.Holder {
	if len(s.undone) == 0 {
		return h
	}
	return holder{h, s}
}

// holder may still have shards in its trash.
type holder struct {
	shardrpc.Holder
	returning Returning
}

// Get implements shardrpc.Holder.
func (h holder) Get(ctx context.Context, ref shardrpc.Ref, want ident.CID, size int64, dst []byte) ([]byte, error) {
	return h.read(ctx, ref, func() ([]byte, error) { return h.Holder.Get(ctx, ref, want, size, dst) })
}

// Range implements shardrpc.Holder.
func (h holder) Range(ctx context.Context, ref shardrpc.Ref, want ident.CID, size, off, n int64, dst []byte) ([]byte, error) {
	return h.read(ctx, ref, func() ([]byte, error) { return h.Holder.Range(ctx, ref, want, size, off, n, dst) })
}

func (h holder) read(ctx context.Context, ref shardrpc.Ref, ask func() ([]byte, error)) ([]byte, error) {
	for waited := time.Duration(0); ; waited += returnEvery {
		p, err := ask()
		if !h.returning.Has(ref.Segment) || !errors.Is(err, shardrpc.ErrNotFound) {
			return p, err
		}
		if waited >= returnWait || !h.returning.isAwaited(ref.Segment) {
			return nil, errNotBack
		}
		if err := pause(ctx); err != nil {
			return nil, err
		}
	}
}

// Has implements shardrpc.Holder. After the wait it returns the holder's last answer, which is also about other segments.
func (h holder) Has(ctx context.Context, refs []shardrpc.Ref) ([]bool, error) {
	for waited := time.Duration(0); ; waited += returnEvery {
		has, err := h.Holder.Has(ctx, refs)
		isPatient := waited < returnWait // also if the clock stands still
		if err != nil || !isPatient || !h.lacksAwaited(refs, has) {
			return has, err
		}
		if err := pause(ctx); err != nil {
			return nil, err
		}
	}
}

func (h holder) lacksAwaited(refs []shardrpc.Ref, has []bool) bool {
	for i := range min(len(refs), len(has)) {
		if !has[i] && h.returning.isAwaited(refs[i].Segment) {
			return true
		}
	}
	return false
}

func pause(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(returnEvery):
		return nil
	}
}
