package tablestore

import (
	"context"
	"iter"

	"holdfast/bucket/journal"
	"holdfast/bucket/table"
)

// Patch gives rows that belong together their earlier values, unless a client has changed them first.
type Patch struct {
	Rows []Difference // Then is written, in this order
	// Applies is asked in the transaction that makes the first change.
	Applies func(table.View) (bool, error)
	// Scope has the rows that Applies reads. It takes no other writes while a Patch needs several transactions.
	Scope Scope
	// Done is called once the outcome is durable.
	Done func(applied bool) error
}

// weight is never 0, so that a transaction takes a limited number of patches.
func (p Patch) weight() int64 {
	sum := int64(128)
	for _, d := range p.Rows {
		sum += d.weight()
	}
	return sum
}

// RowsOf yields the rows of patches. Nothing follows an error.
func RowsOf(patches iter.Seq2[Patch, error]) iter.Seq2[Difference, error] {
	return func(yield func(Difference, error) bool) {
		for p, err := range patches {
			if err != nil {
				yield(Difference{}, err)
				return
			}
			for _, d := range p.Rows {
				if !yield(d, nil) {
					return
				}
			}
		}
	}
}

// Mend is a Rewind that stops no writes. It reads the patches twice. Their content is that of past.
func (s *Store) Mend(ctx context.Context, past *Snapshot, patches iter.Seq2[Patch, error], approve func() error) error {
	if !s.rewinding.CompareAndSwap(nil, &Scope{}) {
		return errOtherRewind
	}
	defer s.rewinding.Store(nil)
	ctx = journal.Patiently(ctx)
	if err := approve(); err != nil {
		return err
	}
	r, unpin, err := s.newRestorer(ctx, past, RowsOf(patches))
	defer unpin()
	if err != nil {
		return err
	}
	var step []Patch
	var sum int64
	for p, err := range patches {
		if err == nil && sum+p.weight() > stepWeight {
			err = r.applyPaced(ctx, step...)
			step, sum = step[:0], 0
		}
		if err != nil {
			return err
		}
		if p.weight() <= stepWeight {
			step, sum = append(step, p), sum+p.weight()
		} else if err := r.applyLarge(ctx, p); err != nil {
			return err
		}
	}
	return r.apply(ctx, step...)
}

// restorer writes rows of the past.
type restorer struct {
	*epoch
	past   *Snapshot
	shared map[uint64]closedLog // the content of other logs is copied
}

// newRestorer revives the logs of some rows until unpin is called, which is never nil.
func (s *Store) newRestorer(ctx context.Context, past *Snapshot, rows iter.Seq2[Difference, error]) (r restorer, unpin func(), err error) {
	r.past = past
	if r.epoch, err = s.writing(); err == nil {
		r.shared, err = s.sharedLogs(past, rows)
	}
	if err != nil {
		return r, func() {}, err
	}
	unpin, err = r.revive(ctx, r.shared)
	return r, unpin, err
}

func (r restorer) applyLarge(ctx context.Context, p Patch) error {
	r.store.rewinding.Store(&p.Scope)
	defer r.store.rewinding.Store(&Scope{})
	return r.apply(ctx, Patch{Applies: p.Applies, Done: func(applies bool) error {
		if applies {
			if err := r.restoreAll(ctx, RowsOf(func(yield func(Patch, error) bool) { yield(p, nil) })); err != nil {
				return err
			}
		}
		return p.Done(applies)
	}})
}

// restoreAll undoes differences whose rows are at rest.
func (r restorer) restoreAll(ctx context.Context, rows iter.Seq2[Difference, error]) error {
	step := Patch{Applies: func(table.View) (bool, error) { return true, nil }, Done: func(bool) error { return nil }}
	var sum int64
	for d, err := range rows {
		if err != nil {
			return err
		}
		if step.Rows, sum = append(step.Rows, d), sum+d.weight(); sum >= stepWeight {
			if err := r.applyPaced(ctx, step); err != nil {
				return err
			}
			step.Rows, sum = step.Rows[:0], 0
		}
	}
	return r.apply(ctx, step)
}

// applyPaced is apply for a step that others follow. So a short rewind waits for no commit.
func (r restorer) applyPaced(ctx context.Context, step ...Patch) error {
	if err := r.pace(ctx); err != nil {
		return err
	}
	return r.apply(ctx, step...)
}

// apply makes one transaction.
func (r restorer) apply(ctx context.Context, step ...Patch) error {
	var rows []table.Row
	for _, p := range step {
		for _, d := range p.Rows {
			rows = append(rows, d.Then)
		}
	}
	c, err := r.appendAgain(ctx, r.past, rows, func(log uint64) bool { _, ok := r.shared[log]; return !ok })
	if err != nil {
		return err
	}
	defer c.Close()
	applied := make([]bool, len(step))
	err = r.updateVital(table.WithAuthor(ctx, table.Author{ID: table.ByRewind}), func(t table.Tx) (err error) {
		placed := t.Chunks(c.upload)
		for i, p := range step {
			if applied[i], err = p.Applies(t); err != nil {
				return err
			} else if applied[i] {
				c.writeBack(t, p.Rows, placed)
			}
		}
		return nil
	})
	for i := 0; err == nil && i < len(step); i++ {
		err = step[i].Done(applied[i])
	}
	return err
}

func (c copies) writeBack(t table.Tx, rows []Difference, placed []table.Chunk) {
	for _, d := range rows {
		if d.Then.Key == nil {
			t.Delete(d.Now.Key)
			continue
		}
		row, _ := c.replace(d.Then, placed)
		t.Put(row)
	}
}
