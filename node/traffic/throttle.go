package traffic

import (
	"context"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"holdfast/node/nodeconfig"
	"holdfast/p2p/rpc"
)

// Class says what payload is moved for.
type Class string

// The classes of payload, as the metric holdfast_transfer_bytes_total names them.
const (
	ClassPut    Class = "put"
	ClassGet    Class = "get"
	ClassRepair Class = "repair"
	ClassAudit  Class = "audit"
	ClassRelay  Class = "relay" // passed on between two other parties
)

// classes are all of them.
func classes() []Class { return []Class{ClassPut, ClassGet, ClassRepair, ClassAudit, ClassRelay} }

// Throttle counts the payload that comes and goes, and keeps it within the operator's
// limits, which are for all transfers of a direction together. Messages are small and
// not counted.
//
// A transfer moves on in small pieces in its turn, so that the other side sees progress
// at any rate that is allowed. When so many are under way that their turns would come too
// seldom for the deadlines of the protocol, the next one is refused with rpc.ErrBusy.
type Throttle struct {
	Up, Down *Direction
	Tally    Tally // optional
}

// Direction is one of the two.
type Direction struct {
	limit   func() nodeconfig.Rate // the one that holds now, 0 for none
	moved   map[Class]*atomic.Int64
	limiter *rate.Limiter

	mu      sync.Mutex
	rate    nodeconfig.Rate  // that the limiter has
	moving  int64            // transfers under way
	from    map[string]int64 // the same by subnet
	devices int64            // those of them that belong to backups and restores
}

const (
	// throttlePiece is how much is moved in a turn.
	throttlePiece = 16 << 10

	// strideTime is what a stride of a transfer may take: a third of what its deadline is.
	strideTime = 20
	stride     = 256 << 10 // rpc.Limits has the same
)

// NewThrottle makes the throttle for the limits of a configuration.
func NewThrottle(limits []nodeconfig.Limit, now func() time.Time) *Throttle {
	toward := func(pick func(l nodeconfig.Limit) nodeconfig.Rate) *Direction {
		d := &Direction{
			limit:   func() nodeconfig.Rate { return tightest(limits, now, pick) },
			moved:   map[Class]*atomic.Int64{},
			from:    map[string]int64{},
			limiter: rate.NewLimiter(rate.Inf, throttlePiece),
		}
		for _, c := range classes() {
			d.moved[c] = new(atomic.Int64)
		}
		return d
	}
	return &Throttle{
		Up:   toward(func(l nodeconfig.Limit) nodeconfig.Rate { return l.Up }),
		Down: toward(func(l nodeconfig.Limit) nodeconfig.Rate { return l.Down }),
	}
}

// Status says what has come and gone, and which limits hold.
func (t *Throttle) Status() Status {
	s := Status{LimitIn: int64(t.Down.limit()), LimitOut: int64(t.Up.limit())}
	for _, c := range classes() {
		s.Classes = append(s.Classes, ClassStatus{Class: string(c), In: t.Down.moved[c].Load(), Out: t.Up.moved[c].Load()})
	}
	return s
}

// Relay counts bytes that come in and go out again, and returns when both limits let them pass.
func (t *Throttle) Relay(ctx context.Context, bytes int) error {
	if err := t.Down.pay(ctx, ClassRelay, int64(bytes)); err != nil {
		return err
	}
	return t.Up.pay(ctx, ClassRelay, int64(bytes))
}

// tightest returns the smallest limit that holds now, by local time.
func tightest(limits []nodeconfig.Limit, now func() time.Time, pick func(l nodeconfig.Limit) nodeconfig.Rate) (least nodeconfig.Rate) {
	if len(limits) == 0 {
		return 0
	}
	at := now().Local()
	for _, l := range limits {
		if r := pick(l); r > 0 && l.AppliesAt(at) && (least == 0 || r < least) {
			least = r
		}
	}
	return least
}

// Begin enters a transfer of a class of payload with a subnet. The caller calls done when it is over.
//
// One subnet can keep the usual number of transfers open, so there are half as many again that it
// cannot take. With these a stride takes half of its deadline.
//
// SPEC: Repair and audits cannot take the last places from backups and restores.
func (d *Direction) Begin(subnet string, c Class) (done func(), err error) {
	limit := d.limit()
	most := max(1, int64(limit/(stride/strideTime)))
	var device int64
	if c == ClassPut || c == ClassGet {
		device = 1
	}
	reserved := device * max(1, most/4)
	d.mu.Lock()
	defer d.mu.Unlock()
	if spare := most / 2; d.from[subnet] < spare {
		most += spare
	}
	if limit > 0 && d.moving >= most && d.devices >= reserved {
		return nil, fmt.Errorf("%w: %d transfers are under way at %d bytes a second", rpc.ErrBusy, d.moving, limit)
	}
	d.moving++
	d.devices += device
	d.from[subnet]++
	return sync.OnceFunc(func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.moving--
		d.devices -= device
		if d.from[subnet]--; d.from[subnet] == 0 {
			delete(d.from, subnet)
		}
	}), nil
}

// wait returns when n bytes, at most a piece, may be moved.
func (d *Direction) wait(ctx context.Context, n int) error {
	limit := d.limit()
	d.mu.Lock()
	if limit != d.rate {
		d.rate = limit
		if limit > 0 {
			d.limiter.SetLimit(rate.Limit(limit))
		} else {
			d.limiter.SetLimit(rate.Inf)
		}
	}
	d.mu.Unlock()
	if limit == 0 {
		return nil
	}
	return d.limiter.WaitN(ctx, n)
}

// pay counts n bytes that are about to be moved at once, and returns when they may be.
func (d *Direction) pay(ctx context.Context, c Class, n int64) error {
	for left := n; left > 0; left -= throttlePiece {
		if err := d.wait(ctx, int(min(left, throttlePiece))); err != nil {
			return err
		}
	}
	d.moved[c].Add(n)
	return nil
}

// Reader counts and slows what comes out of r.
func (d *Direction) Reader(ctx context.Context, c Class, r io.Reader) io.Reader {
	return slowReader{ctx, d, d.moved[c], r}
}

// slowReader is a stream that comes in. It belongs to one call, whose context it has.
type slowReader struct {
	ctx   context.Context
	d     *Direction
	bytes *atomic.Int64
	r     io.Reader
}

func (s slowReader) Read(p []byte) (int, error) {
	if s.d.limit() > 0 {
		p = p[:min(len(p), throttlePiece)]
	}
	n, err := s.r.Read(p)
	s.bytes.Add(int64(n))
	for left := n; left > 0; left -= throttlePiece {
		if err := s.d.wait(s.ctx, min(left, throttlePiece)); err != nil {
			return n, err
		}
	}
	return n, err
}

// Writer counts and slows what goes into w.
func (d *Direction) Writer(ctx context.Context, c Class, w io.Writer) io.Writer {
	return slowWriter{ctx, d, d.moved[c], w}
}

// slowWriter is a stream that goes out. It belongs to one call, whose context it has.
type slowWriter struct {
	ctx   context.Context
	d     *Direction
	bytes *atomic.Int64
	w     io.Writer
}

func (s slowWriter) Write(p []byte) (done int, err error) {
	for done < len(p) {
		piece := p[done:]
		if s.d.limit() > 0 {
			piece = piece[:min(len(piece), throttlePiece)]
			if err := s.d.wait(s.ctx, len(piece)); err != nil {
				return done, err
			}
		}
		n, err := s.w.Write(piece)
		done += n
		s.bytes.Add(int64(n))
		if err != nil {
			return done, err
		}
	}
	return done, nil
}

// Status is what payload has come and gone since the start.
type Status struct {
	LimitIn  int64         `json:"limit_in"`  // bytes a second that hold now; 0 for none
	LimitOut int64         `json:"limit_out"` // the same for sending
	Classes  []ClassStatus `json:"classes"`   // the traffic by its purpose
}

// ClassStatus is what was moved for one purpose, in bytes.
type ClassStatus struct {
	Class string `json:"class"` // put, get, repair, audit, relay
	In    int64  `json:"in"`    // bytes received
	Out   int64  `json:"out"`   // bytes sent
}
