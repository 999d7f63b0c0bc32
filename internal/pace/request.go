package pace

import (
	"context"
	"sync"
	"time"
)

// This file holds the rule of when a request has failed that is not compared with others.

const (
	// mostAhead is how many bytes of other transfers may be ahead of a request and its answer: 4 MiB each way.
	mostAhead = 8 << 20
	// carriedRate is a tenth of 1 Mbit/s, in bytes a second: so many holders can share the thinnest line.
	carriedRate = 12 << 10
	// longestPause is how long a slow connection may show no progress. It shows that only in whole frames.
	longestPause = 10 * time.Second
)

// Request has a time limit that lasts longer while its connection is busy, or its line slow. It is safe for concurrent use.
type Request struct {
	meter    *Meter
	cancel   context.CancelCauseFunc
	usualEnd time.Time

	mu    sync.Mutex
	timer *time.Timer
	ended bool
}

// StartRequest begins a request that moves about size bytes, and must be made with the returned context. That ends with
// the cause context.DeadlineExceeded once the limit has passed and IsCarried is false. The caller calls End.
func StartRequest(ctx context.Context, size int64, limit time.Duration) (context.Context, *Request) {
	r := &Request{usualEnd: time.Now().Add(limit)}
	ctx, r.cancel = context.WithCancelCause(ctx)
	ctx, r.meter = StartUpload(ctx, size)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.timer = time.AfterFunc(limit, r.look)
	return ctx, r
}

func (r *Request) look() {
	r.mu.Lock()
	defer r.mu.Unlock()
	hasTime := !r.ended && time.Since(r.usualEnd) < r.meter.line.Load().Stretch()
	if hasTime || r.isCarried() {
		r.timer.Reset(Still)
	} else {
		r.cancel(context.DeadlineExceeded)
	}
}

// End ends the request and its context.
func (r *Request) End() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ended = true
	r.timer.Stop()
	r.cancel(nil)
}

// IsCarried reports whether the request or its answer may still be on the way, because its connection moves data.
// It is false for nil, and after End.
func (r *Request) IsCarried() bool {
	if r == nil {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.isCarried()
}

// SPEC: A call is **carried** while its connection moves 12 KiB a second, until that has moved the call's bytes and 8 MiB more.
func (r *Request) isCarried() bool {
	at := r.meter.read()
	pause := min(at.sending, at.receiving)
	goesOn := pause < longestPause+min(at.age-pause, longestPause)
	isFastEnough := at.moved > 0 && timeFor(at.moved, carriedRate) >= at.age
	return !r.ended && goesOn && isFastEnough && at.moved < at.size+mostAhead
}
