package bucketpast

import (
	"context"
	"errors"
	"iter"

	"holdfast/bucket"
	"holdfast/bucket/changes"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketaccess"
)

// reopening is a Rewinding with Reopen. It looks at the rows that the same rewind without it would change.
type reopening struct {
	Rewinding
	past   *tablestore.Snapshot // has the content of the rows
	rows   iter.Seq2[tablestore.Difference, error]
	spared table.View // no row that this has is changed; may be nil
}

// reopen is Rewind with Reopen.
//
// SPEC: `--reopen` gives back the access that the same rewind without it leaves closed, and changes nothing else.
func (k *Keeper) reopen(ctx context.Context, r Rewinding, still tablestore.Stillness) (Plan, error) {
	o := reopening{Rewinding: r}
	if r.Undo != nil {
		repairs, err := k.repairs(ctx, r)
		if err != nil {
			return Plan{}, err
		}
		defer repairs.Close()
		o.past = repairs.Past
		o.rows = rowsOf(repairs.All)
		return k.giveAccessBack(ctx, o, still)
	}
	past, err := k.store.At(ctx, r.To, r.needed())
	if err != nil {
		return Plan{}, err
	}
	defer past.Close() // it removes a cache
	scope, err := r.scope(ctx, past, k.store)
	if err != nil {
		return Plan{}, err
	}
	o.past = past
	o.rows = tablestore.Differences(ctx, past, k.store, scope.Prefixes...)
	if r.Missing {
		lacking, err := k.store.At(ctx, r.MissingAt, r.needed())
		if err != nil {
			return Plan{}, err
		}
		defer lacking.Close() // it removes a cache
		o.spared = tablestore.Paged(ctx, lacking)
	}
	return k.giveAccessBack(ctx, o, still)
}

func rowsOf(repairs iter.Seq2[changes.Repair, error]) iter.Seq2[tablestore.Difference, error] {
	return tablestore.RowsOf(func(yield func(tablestore.Patch, error) bool) {
		for r, err := range repairs {
			if !yield(tablestore.Patch{Rows: r.Rows}, err) {
				return
			}
		}
	})
}

func (k *Keeper) giveAccessBack(ctx context.Context, o reopening, still tablestore.Stillness) (Plan, error) {
	then, err := open(ctx, o.past, o.Bucket)
	if err != nil {
		return Plan{}, err
	}
	today, err := open(ctx, k.store, o.Bucket)
	if err != nil {
		return Plan{}, err
	}
	if today == nil {
		return Plan{}, bucket.ErrNoBucket
	}
	planned := Plan{Existed: true, Exists: true, Complete: o.past.Complete, Began: nextSecond(k.vault.Now())}
	if then == nil && o.Undo == nil { // it had no access to give back
		return planned, nil
	}
	done := planned
	for p, err := range o.patches(&planned, o.DryRun) {
		if err == nil {
			err = p.Done(true)
		}
		if err != nil {
			return Plan{}, err
		}
	}
	if o.DryRun {
		return planned, nil
	}
	patches := o.patches(&done, true)
	resume := func(bool) error { return nil }
	err = k.store.Mend(ctx, o.past, patches, func() (err error) {
		if err := k.approve(ctx, o.Rewinding, planned); err != nil || planned.Empty() {
			return err
		}
		done.Began = k.beginning(still, o.needed().Prefixes)
		resume, err = k.announce(ctx, o.Rewinding, done, tablestore.RowsOf(patches))
		return err
	})
	done.Ended = k.vault.Now()
	return done, errors.Join(err, resume(err == nil))
}

// patches yields one for each row, and counts it in p once it is applied.
func (o reopening) patches(p *Plan, list bool) iter.Seq2[tablestore.Patch, error] {
	return func(yield func(tablestore.Patch, error) bool) {
		for d, err := range o.rows {
			if err == nil {
				d.Then, err = o.reopened(d)
			}
			if err != nil {
				yield(tablestore.Patch{}, err)
				return
			}
			if d.Differs() && !yield(o.patch(d, p, list), nil) {
				return
			}
		}
	}
}

func (o reopening) reopened(d tablestore.Difference) (table.Row, error) {
	if !o.Missing {
		return bucketaccess.Reopened(d)
	}
	if bucket.SetsAccess(d.Key()) { // a rewind of what is missing leaves these alone
		return d.Now, nil
	}
	if o.spared != nil {
		if _, wasThere, err := o.spared.Get(d.Key()); wasThere || err != nil {
			return d.Now, err
		}
	}
	return bucketaccess.Reopened(d)
}

func (o reopening) patch(d tablestore.Difference, p *Plan, list bool) tablestore.Patch {
	applies := func(v table.View) (bool, error) {
		row, _, err := v.Get(d.Key())
		return !tablestore.Difference{Then: row, Now: d.Now}.Differs(), err
	}
	done := func(applied bool) error {
		if !applied { // a client has changed the row meanwhile, and that stays
			return nil
		}
		if err := p.addChange(d); err != nil || !list {
			return err
		}
		return o.list(d)
	}
	return tablestore.Patch{Rows: []tablestore.Difference{d}, Applies: applies, Done: done}
}
