package object

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
	"holdfast/p2p/straggler"
)

// delivery is one segment's rows on their way to n holders: all at once, or in stages.
type delivery struct {
	w *Writer
	s *segment

	stages *stages
	round  *straggler.Round
	asked  chan struct{} // closed when those that have refused before have answered

	mu      sync.Mutex
	flights []*flight // of shard i; nil while it is not under way
}

type outcome struct {
	shard int
	node  ident.PublicKey
	sent  pace.Finish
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
	d := &delivery{w: w, s: s, flights: make([]*flight, n), asked: make(chan struct{})}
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

// collect waits for all rows. Once half of them have arrived, it reviews the others.
func (d *delivery) collect(ctx context.Context, cancel context.CancelCauseFunc, outcomes <-chan outcome, before int) ([]ident.PublicKey, error) {
	n := len(d.s.rows)
	holders := make([]ident.PublicKey, n)
	var reasons []error
	var fatal error
	uploads := d.w.uploads(n)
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
			uploads.Succeeded(o.sent)
			if uploads.HasPace() {
				timer.Reset(0)
			}
		case <-timer.C:
			timer.Reset(d.review(ctx, uploads))
		}
	}
	if fatal != nil {
		return nil, fatal
	}
	return holders, nil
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
	where := fmt.Sprintf("at most %d of %d shards can be placed, and %d are needed", n-len(reasons), n, enough)
	return &ShortageError{Verdict: err, Where: where, Causes: reasons}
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
	o.sent.Took = d.stages.shared(o.sent.Took)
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
		var sent pace.Finish
		strikes := d.s.batch.targets.strikesOf(node)
		if sent, err = d.send(ctx, shard, node); err == nil {
			d.placed(shard, node)
			return outcome{shard: shard, node: node, sent: sent}
		}
		d.stages.note(outcome{shard: shard, err: err})
		if ctx.Err() != nil {
			break
		}
		var over takenOver
		if errors.As(err, &over) {
			node = over.spare
			continue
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

// send is one attempt, or a few while the holder is busy. It says how the last one went.
func (d *delivery) send(ctx context.Context, shard int, node ident.PublicKey) (pace.Finish, error) {
	const attempts, pause = 5, 50 * time.Millisecond
	for i := 0; ; i++ {
		sent, err := d.attempt(ctx, shard, node)
		if !errors.Is(err, shardrpc.ErrBusy) || i == attempts-1 {
			return sent, err
		}
		select {
		case <-time.After(pause << i):
		case <-ctx.Done():
			return sent, err
		}
	}
}

// attempt waits for the row's turn, and sends it.
func (d *delivery) attempt(ctx context.Context, shard int, node ident.PublicKey) (pace.Finish, error) {
	row := d.s.rows[shard]
	leave, err := d.w.flow.enter(ctx, len(row))
	if err != nil {
		return pace.Finish{}, err
	}
	defer func() { leave(err == nil) }()
	ctx, done := d.round.Ask(ctx, node)
	defer done()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	ctx, meter := pace.StartUpload(ctx, int64(len(row)))
	f := &flight{node: node, meter: meter, cancel: cancel}
	d.setFlight(shard, f)
	err = d.w.cfg.Holder(node).Put(ctx, d.s.batch.Nonce, shard, d.s.descriptor, row)
	d.setFlight(shard, nil)
	cause := context.Cause(ctx)
	wasGivenUp := errors.Is(cause, errStalled) || errors.Is(cause, straggler.ErrPassedOver)
	switch {
	case !f.spare.IsZero(): // the placer counts the shard as the spare's, even if it has just arrived
		err = takenOver{f.spare}
	case err != nil && wasGivenUp && !errors.Is(err, cause):
		err = fmt.Errorf("%w: %w", cause, err)
	}
	return meter.Finish(), err
}
