package journal

import (
	"context"
	"errors"
	"slices"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/pace"
	"holdfast/store/logs"
)

// appendCall is one append in flight.
type appendCall struct {
	pieces []piece
	sent   time.Time
	early  bool // it was sent before the one before it was answered, and may overtake that one

	done chan struct{} // closed when the rest is set
	took time.Duration
	err  error

	frees bool
}

func (c *appendCall) end() int64 {
	last := c.pieces[len(c.pieces)-1]
	return last.offset + int64(len(last.p))
}

// feed appends what is queued, in order, until it succeeds.
//
// SPEC: Answers count in the order of sending. After a failure the later answers are ignored, and those bytes are sent again.
func (w *Writer) feed(ctx context.Context, b *bench, q *queue) {
	var calls []*appendCall
	alarm := time.NewTimer(never)
	defer alarm.Stop()
	for retry := firstRetry; ctx.Err() == nil; {
		if c := w.nextAppend(q, calls, alarm); c != nil {
			w.start(ctx, q, c)
			calls = append(calls, c)
			continue
		}
		var answered chan struct{}
		if len(calls) > 0 {
			answered = calls[0].done
		}
		select {
		case <-q.wake:
			continue
		case <-alarm.C:
			continue
		case <-ctx.Done():
			return
		case <-answered:
		}
		c := calls[0]
		if calls = calls[1:]; c.err != nil {
			calls = nil
		}
		if w.appended(b, q, c) == nil {
			retry = firstRetry
		} else if bg.Sleep(ctx, retry) {
			retry = min(2*retry, lastRetry)
		}
	}
}

// nextAppend returns the append that may follow those in flight now, or nil. The appends in flight are of one log,
// and small if they are several: large ones would share the line and overtake each other. If it is only too soon
// for the next one, the alarm is set.
func (w *Writer) nextAppend(q *queue, calls []*appendCall, alarm *time.Timer) *appendCall {
	w.mu.Lock()
	defer w.mu.Unlock()
	flying := 0
	var wait time.Duration
	if len(calls) > 0 {
		// Half the interval, so that a record which took less time to seal than the one before is not held back.
		last := calls[len(calls)-1]
		wait = q.interval()/2 - time.Since(last.sent)
		if len(calls) >= smallInFlight || q.failing != nil || last.pieces[0].log.out[q.row] {
			return nil
		}
		for _, c := range calls {
			flying += len(c.pieces)
		}
	}
	n, size := 0, 0
	for i, p := range q.pieces {
		if size += len(p.p); i > 0 && (size > joinedAppend || p.log != q.pieces[0].log) {
			break
		}
		n++
	}
	if n <= flying {
		return nil
	}
	if wait > 0 {
		alarm.Reset(wait)
		return nil
	}
	return &appendCall{pieces: slices.Clone(q.pieces[flying:n]), sent: time.Now(), early: flying > 0, done: make(chan struct{}), frees: w.onlyFrees(q)}
}

// start sends an append. An early one gets a copy of the bytes: its pieces may be sent again and recycled before it returns.
// If no append may follow before the answer, start waits for that, which saves a goroutine.
func (w *Writer) start(ctx context.Context, q *queue, c *appendCall) {
	first := c.pieces[0]
	p, copied := first.p, c.early || len(c.pieces) > 1
	if copied {
		p = Buffer(int(c.end() - first.offset))
		for _, piece := range c.pieces {
			copy(p[piece.offset-first.offset:], piece.p)
		}
	}
	name := logs.Name{Lane: w.cfg.Key.Public(), Epoch: w.cfg.Epoch, Number: first.log.number, Row: q.row}
	if c.frees {
		ctx = logs.MarkFreeing(ctx)
	}
	ctx, request := pace.StartRequest(ctx, int64(len(p)), timeFor(int64(len(p)))+callTime)
	w.mu.Lock()
	q.sending = request
	isAlone := q.interval() == never
	w.mu.Unlock()
	send := func() {
		defer close(c.done)
		defer request.End()
		c.err = q.holder.Append(ctx, name, first.offset, p)
		if c.took = time.Since(c.sent); c.err == nil && copied {
			Recycle(p)
		}
	}
	if isAlone {
		send()
		return
	}
	w.running.Go(send)
}

// appended takes in the answer to the oldest append, and returns its error if the holder needs a pause.
func (w *Writer) appended(b *bench, q *queue, c *appendCall) error {
	// SPEC: An append that was sent early and is refused as a gap may have overtaken another, and is repeated at once.
	if c.early && errors.Is(c.err, logs.ErrDiverged) {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	defer w.review()
	l, err := c.pieces[0].log, c.err
	if errors.Is(err, logs.ErrDiverged) {
		q.drop(l)
		err = nil
	} else if err == nil {
		l.acked[q.row], q.taken = c.end(), q.taken+c.end()-c.pieces[0].offset
		for _, p := range c.pieces {
			Recycle(p.p)
		}
		if !l.out[q.row] { // or else they have left the queue already
			clear(q.pieces[:len(c.pieces)])
			q.pieces = q.pieces[len(c.pieces):]
		}
		q.note(c.took)
		q.askIfRoomIsStale()
		w.confirm(b, q, c.sent)
		q.late = q.late && !q.hasCaughtUp()
	}
	q.failing, q.fenced = err, q.fenced || errors.Is(err, logs.ErrFenced)
	w.acknowledge()
	return err
}
