package repair

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/p2p/shardrpc"
)

// How many shards one receipt names at most, and how long the first of them waits for
// others.
const (
	batchShards = ledger.MaxRepeated // another steward may have placed all of them
	batchWait   = 2 * time.Second
)

// clerk gathers what has arrived by new holder, asks each for one receipt over many
// shards, and gives it to the members. A job is reported when all of its rows are
// recorded, or have failed.
type clerk struct {
	*Crew
	flushing sync.WaitGroup

	mu   sync.Mutex
	open map[holderOf]*batch
}

// holderOf is a new holder in a vault.
type holderOf struct {
	vault ident.CID
	node  ident.PublicKey
}

// batch is what one receipt will name.
type batch struct {
	vault Vault
	node  ident.PublicKey
	rows  []filed
	timer *time.Timer

	waited *time.Duration // for the holder's receipts, those of its parts included
}

// filed is one row of a job.
type filed struct {
	ref shardrpc.Ref
	of  *file
}

// file is a job whose rows are not all settled.
type file struct {
	mu     sync.Mutex
	result Result
	left   int
}

func newClerk(c *Crew) *clerk { return &clerk{Crew: c, open: map[holderOf]*batch{}} }

// take files the rows of a job that have arrived, with what else became of it.
func (k *clerk) take(ctx context.Context, r Result, arrived []Place) {
	j, f := r.Job, &file{result: r, left: len(arrived)}
	if len(arrived) == 0 {
		k.Report(f.result)
		return
	}
	for _, at := range arrived {
		k.file(ctx, j.Vault, at.Node, filed{shardrpc.Ref{Segment: j.Segment.CID, Index: at.Row}, f})
	}
}

// file adds a row to its holder's batch, which is sent off when it is full, or old.
func (k *clerk) file(ctx context.Context, v Vault, node ident.PublicKey, row filed) {
	name := holderOf{v.Charter().ID(), node}
	k.mu.Lock()
	defer k.mu.Unlock()
	b := k.open[name]
	if b == nil {
		b = &batch{vault: v, node: node, waited: new(time.Duration)}
		k.open[name] = b
		b.timer = time.AfterFunc(batchWait, func() { k.overdue(ctx, name, b) })
	}
	if b.rows = append(b.rows, row); len(b.rows) == batchShards {
		k.send(ctx, name, b)
	}
}

// overdue sends a batch off if that has not been done.
func (k *clerk) overdue(ctx context.Context, name holderOf, b *batch) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.open[name] == b {
		k.send(ctx, name, b)
	}
}

// send closes a batch and settles it in the background. The caller holds the lock.
func (k *clerk) send(ctx context.Context, name holderOf, b *batch) {
	b.timer.Stop()
	delete(k.open, name)
	k.flushing.Go(func() {
		limited, stop := k.limited(ctx, false)
		defer stop()
		k.settle(limited, b)
	})
}

// close sends off what is left, and waits for everything.
func (k *clerk) close(ctx context.Context) {
	k.mu.Lock()
	for name, b := range k.open {
		k.send(ctx, name, b)
	}
	k.mu.Unlock()
	k.flushing.Wait()
}

// settle gets one receipt for a batch, gives it to the members, and closes its files. A
// receipt is taken or refused as a whole: where members refuse one, the rows that they do not
// find lost are told from the others by smaller ones.
func (k *clerk) settle(ctx context.Context, b *batch) {
	done, err := k.record(ctx, b)
	short := func(row filed) bool { return done.enough(row.of.result.Move) != nil }
	if n := len(b.rows); err == nil && n > 1 && errors.Is(done.why, ledger.ErrReceipt) && slices.ContainsFunc(b.rows, short) {
		k.settle(ctx, &batch{vault: b.vault, node: b.node, rows: b.rows[:n/2], waited: b.waited})
		k.settle(ctx, &batch{vault: b.vault, node: b.node, rows: b.rows[n/2:], waited: b.waited})
		return
	}
	for _, row := range b.rows {
		why := err
		if err == nil {
			why = done.enough(row.of.result.Move)
		}
		if row.of.settle(row.ref.Index, k.blame(b, slowed(ctx, why))) {
			k.Report(row.of.result)
		}
	}
}

// blame holds a failure against a new holder that was slow with its receipts. No crew waits for these
// without limit, so one that used the time up would else be chosen again for ever.
func (k *clerk) blame(b *batch, err error) error {
	if err == nil || !k.isSlow(*b.waited) {
		return err
	}
	return errors.Join(err, &TargetError{b.node, ErrSlow})
}

// settle counts one row of a file, and reports whether it was the last.
func (f *file) settle(row int, err error) (last bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.result.Slow = f.result.Slow || errors.Is(err, ErrSlow)
	if err == nil {
		f.result.Rows++
		if f.result.Segment.Held[row] == custody.Nowhere {
			f.result.Completed++
		}
	} else if !errors.Is(f.result.Err, err) {
		f.result.Err = errors.Join(f.result.Err, err)
	}
	f.left--
	return f.left == 0
}

// recorded is how many members hold a receipt.
type recorded struct {
	have, could int
	charter     ledger.Charter
	why         error // of those that do not
}

// enough says whether a row is done.
//
// The new place is recorded with members; done when q hold it. Where fewer can be
// had, because others have lost their ledgers, a row that was lost is done when all who
// can hold it, f+1 at least: one of them is honest and tells the others. By a row that is
// moved its holder is emptied, so that q must hold it.
func (r recorded) enough(move bool) error {
	q := r.charter.Quorum()
	if r.have >= q || !move && r.have > r.charter.Faults() && r.have >= r.could {
		return nil
	}
	return errors.Join(fmt.Errorf("%w: %d of %d", ErrFewMembers, r.have, q), r.why)
}

// record asks a new holder for its receipt and gives it to the members.
func (k *clerk) record(ctx context.Context, b *batch) (recorded, error) {
	began := time.Now()
	p, err := k.receipt(ctx, b)
	*b.waited += time.Since(began)
	if err != nil {
		return recorded{}, &TargetError{b.node, err}
	}
	r := recorded{charter: b.vault.Charter()}
	r.have, r.could, r.why = b.vault.AddPlacement(ctx, p)
	if errors.Is(r.why, ErrReceipt) {
		return recorded{}, &TargetError{b.node, r.why}
	}
	return r, nil
}

// receipt gets and verifies a receipt over exactly the rows of a batch.
func (k *clerk) receipt(ctx context.Context, b *batch) (p ledger.Placement, err error) {
	refs := make([]shardrpc.Ref, len(b.rows))
	for i, row := range b.rows {
		refs[i] = row.ref
	}
	if p.Cert, err = b.vault.Certificate(ctx, b.node); err != nil {
		return p, err
	}
	if p.Receipt, err = b.vault.Holder(b.node).Receipt(ctx, later, refs); err != nil {
		return p, err
	}
	r, c, err := p.Verify(b.vault.Charter())
	if err != nil {
		return p, fmt.Errorf("%w: %w", ErrReceipt, err)
	}
	if c.Node != b.node || !names(r, refs) {
		return p, fmt.Errorf("%w: it does not match the request", ErrReceipt)
	}
	return p, nil
}

// names reports whether a receipt names exactly these shards, none of which is there
// twice.
func names(r ledger.Receipt, refs []shardrpc.Ref) bool {
	in := make(map[shardrpc.Ref]bool, len(r.Shards))
	for _, s := range r.Shards {
		in[shardrpc.Ref{Segment: s.Segment, Index: int(s.Index)}] = true
	}
	for _, ref := range refs {
		if !in[ref] {
			return false
		}
	}
	return len(in) == len(refs)
}
