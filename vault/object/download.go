package object

import (
	"context"

	"holdfast/internal/pace"
)

// download is a gathering's request for one row.
type download struct {
	slot, row int
	dst       []byte
	flow      *flow // unless nil, it waits for its turn there

	outrun   []int // rows that have lost a race against it
	progress pace.Download
	cancel   context.CancelCauseFunc
	slow     chan struct{} // delivers a value while a trial is due
	done     chan struct{} // closed when err and cause are set
	err      error
	cause    error // with which it was ended; nil if it was not
}

// ask starts a download. The caller waits for its end.
func (g *gathering) ask(ctx context.Context, q *download) *download {
	ctx, q.cancel = context.WithCancelCause(ctx)
	ctx, meter := pace.StartDownload(ctx, g.size)
	q.slow, q.done = make(chan struct{}, 1), make(chan struct{})
	q.progress = pace.Download{Node: g.t.node(q.row), Meter: meter, Done: q.done, Err: func() error { return q.err }}
	go func() {
		defer close(q.done)
		defer q.cancel(nil)
		q.err = g.attempt(ctx, q)
		var excused excuses
		for excused.wasAway(ctx, g.r.lineTo(g.t, q.row), q.err) {
			q.err = g.attempt(ctx, q)
		}
		q.cause = context.Cause(ctx)
	}()
	return q
}

// attempt waits for the download's turn, and fetches its row once.
func (g *gathering) attempt(ctx context.Context, q *download) (err error) {
	if q.flow != nil {
		leave, stopped := q.flow.enter(ctx, int(g.size))
		if stopped != nil {
			return stopped
		}
		defer func() { leave(err == nil) }()
	}
	q.progress.Meter.Restart()
	if g.mayGiveUp(q.row) {
		replace := func() {
			if g.mayGiveUp(q.row) && othersAnswer(ctx, g.r.lineTo(g.t, q.row)) {
				q.cancel(errLate)
			}
		}
		late := pace.Late{Cost: 1, Replace: replace, Slow: q.noteSlow, Outpaced: g.r.isOutpaced(g.t, q.row, q.progress.Meter)}
		defer g.pace.Watch(q.progress.Meter, late)()
		defer g.r.whenHung(g.t, q.row, g.size, replace)()
	}
	return g.fetch(ctx, q.slot, q.row, q.dst)
}

func (q *download) noteSlow() {
	select {
	case q.slow <- struct{}{}:
	default:
	}
}

// end cancels the download, and waits until it has ended.
func (q *download) end(cause error) {
	q.cancel(cause)
	<-q.done
}
