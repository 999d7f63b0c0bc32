package ipfs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/ipfs/go-cid"

	"holdfast/bucket/table"
	"holdfast/gateway/ipfs/dag"
)

// MaxPinTime is the longest time for one pin. Collect spares a block that has arrived for longer.
const MaxPinTime = MinKeep / 2

// FetchLimits bound one pin.
type FetchLimits struct {
	dag.Limits
	Time time.Duration // zero means MaxPinTime; it begins anew after a restart
}

// Fetching completes one queued pin, in as many attempts as its time allows. It is for one goroutine at a time.
type Fetching struct {
	Store  table.Store
	Limits FetchLimits
	// Idle is called when an origin has been silent for a second, and all that has arrived is stored.
	// The function that it returns is called before the attempt goes on, and may block. Idle may be nil.
	Idle func() (resume func())

	deadline time.Time
	records  []record // of the origins
	missing  cid.Cid  // at which the last attempt ended
}

var errTooLong = errors.New("the time for one pin has run out")

// Attempt asks the origins in order, which must be the same in each attempt. It returns the pin as it is stored then.
// If that is still queued, the next attempt is due at the time returned. An error means that the pin was removed,
// or is still queued because ctx has ended or the table has failed.
func (f *Fetching) Attempt(ctx context.Context, p Pin, origins []Origin) (_ Pin, due time.Time, err error) {
	limit := cmp.Or(f.Limits.Time, MaxPinTime)
	if f.deadline.IsZero() {
		f.deadline, f.records = time.Now().Add(limit), make([]record, len(origins))
	}
	timed, cancel := context.WithDeadlineCause(ctx, f.deadline, errTooLong)
	defer cancel()
	source := newFetcher(f.Store, origins, f.records, f.Idle)
	done := p
	err = keep(ctx, f.Store, func() error {
		size, err := f.measure(timed, source, p.Root)
		done.Status, done.Why, done.Blocks, done.Bytes = Pinned, "", size.Blocks, size.Bytes
		return err
	}, func(e editor) error { return e.advancePin(done) })
	missing, incomplete := errors.AsType[*dag.MissingError](err)
	switch {
	case err == nil:
		return done, due, nil
	case context.Cause(timed) == errTooLong:
		p.Status, p.Why = Failed, f.explain(fmt.Sprintf("the DAG was not complete after %s, the limit for one pin", limit))
	case incomplete:
		if p.Why, due = f.explain(err.Error()), f.due(); due.IsZero() {
			p.Status = Failed
		} else if missing.CID == f.missing { // the row already says why it waits
			return p, due, nil
		}
		f.missing = missing.CID
	case refused(err), errors.Is(err, table.ErrLost):
		p.Status, p.Why = Failed, err.Error()
	default:
		return p, due, err
	}
	return p, due, update(ctx, f.Store, func(e editor) error { return e.advancePin(p) })
}

// measure first asks for the block that was missing, so that an origin that is still away costs no walk of the DAG.
func (f *Fetching) measure(ctx context.Context, source dag.Source, root cid.Cid) (Size, error) {
	ctx = table.WithCaching(ctx, table.Uncached)
	if f.missing.Defined() {
		if _, err := dag.Load(ctx, source, f.missing); err != nil {
			return Size{}, err
		}
	}
	return Measure(ctx, source, root, f.Limits.Limits, nil)
}

// due returns when the first origin may be asked again, or the deadline if that is earlier. It is zero if none may.
func (f *Fetching) due() (first time.Time) {
	for _, r := range f.records {
		if !r.due.IsZero() && (first.IsZero() || r.due.Before(first)) {
			first = r.due
		}
	}
	if first.After(f.deadline) {
		return f.deadline
	}
	return first
}

// explain adds the faults of the origins to a verdict.
func (f *Fetching) explain(verdict string) string {
	parts := []string{verdict}
	if len(f.records) == 0 {
		parts = append(parts, "the request names no TCP origin, and no gateway is configured")
	}
	for _, r := range f.records {
		if r.fault != "" {
			parts = append(parts, r.fault)
		}
	}
	return strings.Join(parts, "; ")
}

// refused reports whether data was wrong or above a limit, which another attempt cannot change.
func refused(err error) bool {
	return errors.Is(err, dag.ErrInvalid) || errors.Is(err, dag.ErrUnsupported) || errors.Is(err, dag.ErrLimit)
}
