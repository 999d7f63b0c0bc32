package ipfs

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/ipfs/go-cid"

	"holdfast/gateway/ipfs/dag"
)

// The pause before an origin that has failed is asked again is half the time for which it has failed, within these limits.
const (
	minPause = time.Second
	maxPause = 5 * time.Minute
)

// Origin is a peer or a gateway, for the time of one attempt.
type Origin interface {
	// Fetch calls got, one call at a time, with those of the wanted blocks that the origin has, and perhaps with others.
	// They need not be verified. After an error the origin is left alone until a later attempt; a Fault says more.
	Fetch(ctx context.Context, want []cid.Cid, got func(cid.Cid, []byte) error) error
}

// Fault is the error of an Origin that knows whether, or when, it should be asked again.
type Fault struct {
	Err     error
	Lasting bool          // asking again would not help
	Wait    time.Duration // that the origin has asked for
}

func (f *Fault) Error() string { return f.Err.Error() }
func (f *Fault) Unwrap() error { return f.Err }

// Passing reports whether an origin's error may go away. One that has sent wrong data is not trusted again.
func Passing(err error) bool {
	fault, ok := errors.AsType[*Fault](err)
	return err != nil && !refused(err) && !errors.Is(err, dag.ErrNotCAR) && (!ok || !fault.Lasting)
}

// record is how an origin has last failed for one pin. It is zero if the origin has answered since.
type record struct {
	fault string
	since time.Time // the first failure after its last block
	due   time.Time // when it may be asked again; zero after a lasting fault
}

func (r record) ready() bool { return r.fault == "" || !r.due.IsZero() && !time.Now().Before(r.due) }

func (r *record) fail(err error) {
	now := time.Now()
	if r.since.IsZero() {
		r.since = now
	}
	if r.fault, r.due = fmt.Sprintf("%.500s", err.Error()), (time.Time{}); !Passing(err) {
		return
	}
	pause := min(max(now.Sub(r.since)/2, minPause), maxPause)
	if fault, ok := errors.AsType[*Fault](err); ok {
		pause = max(pause, fault.Wait)
	}
	r.due = now.Add(pause)
}
