package object

import (
	"context"
	"errors"
	"time"

	"holdfast/internal/pace"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
)

// Line is this machine's own way to the holders. All of them share it, so a holder is slow,
// or gone, only beside others.
type Line interface {
	// Sent returns how many bytes have left this machine, to whomever.
	Sent() int64
	// Received returns how many bytes have come, from whomever.
	Received() int64
	// Silent returns how long nothing has come.
	Silent() time.Duration
	// InReach reports whether any node answers now.
	InReach(ctx context.Context) bool
	// Await returns nil when a node answers again, or why it has stopped waiting.
	Await(ctx context.Context) error
}

// fastLine is a line that nobody has to think of.
type fastLine struct{}

func (fastLine) Sent() int64                  { return 0 }
func (fastLine) Received() int64              { return 0 }
func (fastLine) Silent() time.Duration        { return 0 }
func (fastLine) InReach(context.Context) bool { return true }
func (fastLine) Await(context.Context) error  { return nil }

// onTheWay reports whether a request has failed between this machine and the node, as all
// do when the line is cut. A node that refuses has been reached.
func onTheWay(err error) bool {
	var refusal *rpc.Refusal
	return err != nil && !errors.As(err, &refusal) && !errors.Is(err, errStalled) && !errors.Is(err, errNobody) && !errors.Is(err, errHung) &&
		!errors.Is(err, shardrpc.ErrLied) && !errors.Is(err, rpc.ErrProtocol) && !errors.Is(err, rpc.ErrClosed) && !lasting(err)
}

// othersAnswer reports whether the line is in use, or any node answers: only then is a
// holder late that does not.
func othersAnswer(ctx context.Context, l Line) bool { return l.Silent() < pace.Still || l.InReach(ctx) }

// excuses is how often requests of one kind have failed because of the line, and not of
// their holders.
type excuses int

// How long a line is silent that was cut, and how often in a row that is believed where it
// is back before anybody has looked.
const (
	silentLine  = 20 * time.Second
	mostExcuses = 2
)

// wasAway reports whether a request has failed because the line was cut. It returns when
// the line is back: then the same request may be repeated, and no holder is to blame.
func (e *excuses) wasAway(ctx context.Context, l Line, err error) bool {
	if !onTheWay(err) || ctx.Err() != nil {
		return false
	}
	silent := l.Silent() > silentLine
	if !l.InReach(ctx) {
		return ctx.Err() == nil && l.Await(ctx) == nil
	}
	if silent && *e < mostExcuses {
		*e++
		return true
	}
	return false
}
