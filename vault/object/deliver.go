package object

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/vault/straggler"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
)

// delivery is one segment's rows on their way to n holders: all at once, or in stages.
type delivery struct {
	w *Writer
	s *segment

	stages *stages
	round  *straggler.Round
	asked  chan struct{} // closed when those that have refused before have answered

	mu      sync.Mutex
	flights []flight // of shard i
}

// flight is one row's way to one holder.
type flight struct {
	begun  time.Time
	cancel context.CancelCauseFunc // nil when it is not under way
}

type outcome struct {
	shard int
	node  ident.PublicKey
	took  time.Duration
	err   error
	first bool // its holder was asked before the others
}

// refusalTime is how long a refusal may take: it comes before the row is sent.
const refusalTime = 5 * time.Second

// mayFollow waits until the holders that refused earlier commits have had time to refuse
// again: if they are needed, nothing is sent to the others in vain.
func (d *delivery) mayFollow(ctx context.Context) bool {
	timer := time.NewTimer(refusalTime)
	defer timer.Stop()
	select {
	case <-d.asked:
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// deliver sends the rows and returns who has which; the zero key is nobody. It
// fails as soon as it is certain that fewer than Enough will be placed. All that it
// started has ended when it returns.
//
// A holder that was passed over gets rows again when it shows life, or when there are too few without it.
func (w *Writer) deliver(ctx context.Context, s *segment) ([]ident.PublicKey, error) {
	s.batch.targets.recall(func(node ident.PublicKey) bool { return !w.cfg.Stragglers.PassedOver(node) })
	holders, err := w.deliverOnce(ctx, s)
	if ctx.Err() == nil && errors.Is(err, straggler.ErrPassedOver) {
		s.batch.targets.recall(func(ident.PublicKey) bool { return true })
		return w.deliverOnce(ctx, s)
	}
	return holders, err
}

func (w *Writer) deliverOnce(ctx context.Context, s *segment) ([]ident.PublicKey, error) {
	n := len(s.rows)
	nodes, err := s.batch.targets.place(s.number)
	if err != nil {
		return nil, fmt.Errorf("choose holders: %w", err)
	}
	if len(nodes) != n {
		return nil, fmt.Errorf("choose holders: %d nodes for %d shards", len(nodes), n)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	d := &delivery{w: w, s: s, flights: make([]flight, n), asked: make(chan struct{})}
	d.stages = d.stage(ctx, nodes)
	d.round = w.cfg.Stragglers.Begin()
	defer d.round.End()
	outcomes := make(chan outcome, n)
	var group sync.WaitGroup
	group.Go(func() { d.stages.watch(ctx) })
	before := 0
	for i, node := range nodes {
		first := w.cfg.Refusals.Refused(node)
		if first {
			before++
		}
		group.Go(func() {
			if !first && !d.mayFollow(ctx) {
				outcomes <- outcome{shard: i, err: context.Cause(ctx)}
				return
			}
			o := d.row(ctx, i, node)
			o.first = first
			outcomes <- o
		})
	}
	if before == 0 {
		close(d.asked)
	}
	holders, err := d.collect(ctx, cancel, outcomes, before)
	group.Wait()
	return holders, err
}

// collect waits for all rows. Once half of them have arrived, it loses patience
// with those that are far behind.
func (d *delivery) collect(ctx context.Context, cancel context.CancelCauseFunc, outcomes <-chan outcome, before int) ([]ident.PublicKey, error) {
	n := len(d.s.rows)
	holders := make([]ident.PublicKey, n)
	var reasons []error
	var fatal error
	var half time.Duration // what the slowest of the faster half took
	timer := time.NewTimer(0)
	defer timer.Stop()
	<-timer.C
	for settled := 0; settled < n; {
		select {
		case o := <-outcomes:
			if settled++; o.err != nil {
				if reasons = append(reasons, o.err); fatal == nil && n-len(reasons) < d.w.cfg.Enough {
					fatal = tooFew(n, d.w.cfg.Enough, reasons) // what follows is only cancelled
					cancel(nil)
				}
			}
			if o.first {
				if before--; before == 0 {
					close(d.asked)
				}
			}
			if o.err != nil {
				continue
			}
			holders[o.shard] = o.node
			if settled-len(reasons) >= d.w.cfg.Enough {
				d.round.Suffice()
			}
			if arrived := settled - len(reasons); arrived <= max(1, n/2) {
				half = max(half, o.took)
			}
			if settled-len(reasons) >= max(1, n/2) {
				timer.Reset(d.giveUp(half))
			}
		case <-timer.C:
			if d.isLate(half) && !d.w.cfg.Line.InReach(ctx) {
				d.restart()
			}
			timer.Reset(d.giveUp(half))
		}
	}
	if fatal != nil {
		return nil, fatal
	}
	return holders, nil
}

// allowed is how long a flight may last where the slowest of the faster half took that long.
func (d *delivery) allowed(half time.Duration) time.Duration { return d.w.cfg.Patience + 2*half }

// isLate reports whether a flight has lasted too long.
func (d *delivery) isLate(half time.Duration) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.ContainsFunc(d.flights, func(f flight) bool {
		return f.cancel != nil && time.Since(f.begun) >= d.allowed(half)
	})
}

// restart lets all flights begin now, where no holder could be reached until now.
func (d *delivery) restart() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := range d.flights {
		d.flights[i].begun = time.Now()
	}
}

// giveUp cancels the flights that have lasted too long, and returns when to look
// again.
func (d *delivery) giveUp(half time.Duration) time.Duration {
	allowed := d.allowed(half)
	next := allowed
	d.mu.Lock()
	defer d.mu.Unlock()
	for i, f := range d.flights {
		if f.cancel == nil {
			continue
		}
		left := allowed - time.Since(f.begun)
		if left <= 0 {
			f.cancel(errStalled)
			d.flights[i].cancel = nil
			continue
		}
		next = min(next, left)
	}
	return next
}

// tooFew makes the error of a segment that found too few holders.
func tooFew(n, enough int, reasons []error) error {
	full := 0
	for _, err := range reasons {
		if noRoom(err) {
			full++
		}
	}
	err := ErrTooFewHolders
	if 2*full > len(reasons) {
		err = ErrFull
	}
	return fmt.Errorf("%w: at most %d of %d can be placed, %d are needed: %w", err, n-len(reasons), n, enough, errors.Join(reasons...))
}

// row has a row built by its holder, or else sends it.
func (d *delivery) row(ctx context.Context, shard int, node ident.PublicKey) outcome {
	if d.stages.build(ctx, shard, node) {
		d.placed(shard, node)
		d.w.cfg.Counters.Built.Add(int64(len(d.s.rows[shard])))
		return outcome{shard: shard, node: node}
	}
	o := d.shard(ctx, shard, node)
	d.stages.note(o)
	o.took = d.stages.shared(o.took)
	return o
}

// placed notes that a node has acknowledged a row.
func (d *delivery) placed(shard int, node ident.PublicKey) {
	d.s.batch.targets.succeed(node)
	d.w.cfg.Refusals.Note(node, len(d.s.rows[shard]), false)
	d.w.cfg.Counters.Placed.Add(int64(len(d.s.rows[shard])))
}

// shard brings one row to its holder, or to spares until one has it.
func (d *delivery) shard(ctx context.Context, shard int, node ident.PublicKey) outcome {
	err := d.s.batch.targets.nobody(node)
	node, ok := d.s.batch.targets.usable(d.s.number, shard, node)
	var excused excuses
	for ok {
		var took time.Duration
		strikes := d.s.batch.targets.strikesOf(node)
		if took, err = d.send(ctx, shard, node); err == nil {
			d.placed(shard, node)
			return outcome{shard: shard, node: node, took: took}
		}
		d.stages.note(outcome{shard: shard, err: err})
		if ctx.Err() != nil {
			break
		}
		if excused.wasAway(ctx, d.w.cfg.Line, err) {
			continue
		}
		d.nameOperator(err)
		if refuses(err) {
			d.w.cfg.Refusals.Note(node, len(d.s.rows[shard]), true)
		}
		node, ok = d.s.batch.targets.after(d.s.number, shard, node, strikes, err)
	}
	return outcome{shard: shard, err: fmt.Errorf("shard %d: %w", shard, err)}
}

// nameOperator notes in a refusal for lack of room whom to ask for more.
func (d *delivery) nameOperator(err error) {
	var refusal *rpc.PeerError
	if d.w.cfg.Operator != nil && noRoom(err) && errors.As(err, &refusal) {
		refusal.Operator = d.w.cfg.Operator(refusal.Peer)
	}
}

// send is one attempt, or a few while the holder is busy. It says how long the last one took.
func (d *delivery) send(ctx context.Context, shard int, node ident.PublicKey) (time.Duration, error) {
	const attempts, pause = 5, 50 * time.Millisecond
	for i := 0; ; i++ {
		took, err := d.attempt(ctx, shard, node)
		if !errors.Is(err, shardrpc.ErrBusy) || i == attempts-1 {
			return took, err
		}
		select {
		case <-time.After(pause << i):
		case <-ctx.Done():
			return took, err
		}
	}
}

// attempt waits for the row's turn, and sends it.
func (d *delivery) attempt(ctx context.Context, shard int, node ident.PublicKey) (time.Duration, error) {
	row := d.s.rows[shard]
	leave, err := d.w.flow.enter(ctx, len(row))
	if err != nil {
		return 0, err
	}
	defer func() { leave(err == nil) }()
	ctx, done := d.round.Ask(ctx, node)
	defer done()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	begun := time.Now()
	d.setFlight(shard, flight{begun, cancel})
	defer d.setFlight(shard, flight{})
	err = d.w.cfg.Holder(node).Put(ctx, d.s.batch.Nonce, shard, d.s.descriptor, row)
	if cause := context.Cause(ctx); err != nil && !errors.Is(err, cause) && (errors.Is(cause, errStalled) || errors.Is(cause, straggler.ErrPassedOver)) {
		err = fmt.Errorf("%w: %w", cause, err)
	}
	return time.Since(begun), err
}

// age returns how long a row has been under way; 0 if it is not.
func (d *delivery) age(shard int) time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	if f := d.flights[shard]; f.cancel != nil {
		return time.Since(f.begun)
	}
	return 0
}

func (d *delivery) setFlight(shard int, f flight) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.flights[shard] = f
}
