package pool

import (
	"context"
	"errors"
	"fmt"

	"holdfast/store"
)

// Discard implements store.Trash.
func (p *Pool) Discard(ctx context.Context, key store.Key, why store.Reason) error {
	return p.DiscardAll(ctx, []store.Key{key}, why)[0]
}

// DiscardAll implements store.Trash. A shard goes into the trash of its own volume.
func (p *Pool) DiscardAll(ctx context.Context, keys []store.Key, why store.Reason) []error {
	b := store.NewBatch(keys)
	if !why.Valid() {
		return b.Fail(errors.New("discard shard: no reason"))
	}
	defer p.locks.LockAll(keys)()
	all := p.places()
	homes := make([]place, len(keys))
	b.Step(func(i int, key store.Key) (err error) {
		homes[i], err = all.keepOneCopy(ctx, key)
		return err
	})
	for _, at := range all {
		b.StepTogether(func(i int) bool { return homes[i].volume == at.volume }, func(keys []store.Key) []error {
			return at.askAll(keys, func(s Shelf) []error { return s.DiscardAll(ctx, keys, why) })
		})
	}
	return b.Errs
}

// keepOneCopy returns the volume whose copy of a shard goes into the trash, and clears the others.
func (l places) keepOneCopy(ctx context.Context, key store.Key) (place, error) {
	if len(l) == 1 {
		return l[0], nil
	}
	at, err := l.shelved(ctx, key)
	if err == nil && l.but(at).have(ctx, key) && at.verify(ctx, key) != nil {
		at, err = l.but(at).shelved(ctx, key)
	}
	if err != nil {
		return place{}, fmt.Errorf("discard shard: %w", err)
	}
	return at, l.but(at).clear(ctx, key)
}

// Erase implements store.Trash.
func (p *Pool) Erase(ctx context.Context, key store.Key) error {
	return p.EraseAll(ctx, []store.Key{key})[0]
}

// EraseAll implements store.Trash.
func (p *Pool) EraseAll(ctx context.Context, keys []store.Key) []error {
	defer p.locks.LockAll(keys)()
	all := p.places()
	if len(all) == 1 {
		return all[0].eraseAll(ctx, keys)
	}
	b := store.NewBatch(keys)
	b.Step(func(_ int, key store.Key) error { return all.refuseShelved(ctx, key) })
	b.StepTogether(func(int) bool { return true }, func(keys []store.Key) []error { return all.eraseAll(ctx, keys) })
	return b.Errs
}

// refuseShelved returns an error for a shard that is on a shelf. It erases its copies in the trash of the other volumes.
func (l places) refuseShelved(ctx context.Context, key store.Key) error {
	at, absent := l.shelved(ctx, key)
	if absent != nil {
		return nil
	}
	err := l.but(at).all(func(s Shelf) error { return s.Erase(ctx, key) })
	return fmt.Errorf("erase shard %v, which is not in the trash: %w", key, first(err, store.ErrNotFound))
}

// eraseAll erases shards from the trash of every volume.
func (l places) eraseAll(ctx context.Context, keys []store.Key) []error {
	answers := make([]tally, len(keys))
	for _, at := range l {
		for i, err := range at.eraseAll(ctx, keys) {
			answers[i].add(err)
		}
	}
	errs := make([]error, len(keys))
	for i := range answers {
		errs[i] = answers[i].err()
	}
	return errs
}

func (at place) eraseAll(ctx context.Context, keys []store.Key) []error {
	return at.askAll(keys, func(s Shelf) []error { return s.EraseAll(ctx, keys) })
}

// askAll is ask for an operation with one result for each key.
func (at place) askAll(keys []store.Key, f func(s Shelf) []error) []error {
	if at.shelf == nil {
		return store.NewBatch(keys).Fail(at.why)
	}
	errs := f(at.shelf)
	for i, err := range errs {
		errs[i] = at.explain(err)
	}
	return errs
}
