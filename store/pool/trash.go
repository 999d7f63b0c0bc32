package pool

import (
	"context"
	"errors"
	"fmt"
	"iter"

	"holdfast/internal/ident"
	"holdfast/store"
)

// Discarded implements store.Trash.
func (p *Pool) Discarded(ctx context.Context, key store.Key) (store.Discarded, error) {
	defer p.locks.Lock(key)()
	all := p.places()
	at, found, err := all.discarded(ctx, key)
	if err == nil && all.but(at).have(ctx, key) {
		err = store.ErrNotFound
	}
	if err != nil {
		return store.Discarded{}, fmt.Errorf("look into the trash: %w", err)
	}
	return found, nil
}

// have reports whether a shard is on a shelf.
func (l places) have(ctx context.Context, key store.Key) bool {
	_, err := l.shelved(ctx, key)
	return err == nil
}

// Discards implements store.Trash. If a volume is away, or cannot say what it has, the trash
// of the others comes first, and then store.ErrPaused.
func (p *Pool) Discards(ctx context.Context, vault ident.CID) iter.Seq2[store.Discarded, error] {
	return func(yield func(store.Discarded, error) bool) {
		var away error
		all := p.places()
		for i, at := range all {
			for d, err := range at.discards(ctx, vault) {
				switch {
				case errors.Is(err, store.ErrPaused), err != nil && len(all) > 1 && ctx.Err() == nil:
					away = first(away, silent(err))
					continue
				case err == nil && all.elsewhere(ctx, i, d.Key):
					continue
				}
				if !yield(d, err) || err != nil {
					return
				}
			}
		}
		if away != nil {
			yield(store.Discarded{}, away)
		}
	}
}

// discards goes through the trash of one volume.
func (at place) discards(ctx context.Context, vault ident.CID) iter.Seq2[store.Discarded, error] {
	return func(yield func(store.Discarded, error) bool) {
		err := at.ask(func(s Shelf) error {
			for d, err := range s.Discards(ctx, vault) {
				if err != nil {
					return err
				}
				if !yield(d, nil) {
					return nil
				}
			}
			return nil
		})
		if err != nil {
			yield(store.Discarded{}, err)
		}
	}
}

// elsewhere reports whether what volume i has in its trash is on another's shelf, or
// was shown already as what an earlier one has in its trash.
func (l places) elsewhere(ctx context.Context, i int, key store.Key) bool {
	if len(l) == 1 {
		return false
	}
	_, _, err := l[:i].discarded(ctx, key)
	return err == nil || l.but(l[i]).have(ctx, key)
}

// Recall implements store.Trash.
func (p *Pool) Recall(ctx context.Context, key store.Key) error {
	defer p.locks.Lock(key)()
	all := p.places()
	at, _, err := all.discarded(ctx, key)
	if err != nil {
		return fmt.Errorf("recall shard: %w", err)
	}
	if other, err := all.but(at).shelved(ctx, key); err == nil && other.verify(ctx, key) == nil {
		return at.ask(func(s Shelf) error { return s.Erase(ctx, key) })
	}
	return at.recall(ctx, key)
}

// recall moves a shard from a volume's trash to its shelf, so that Empty notices.
func (at place) recall(ctx context.Context, key store.Key) error {
	at.begun.Add(1)
	defer at.ended.Add(1)
	return at.ask(func(s Shelf) error { return s.Recall(ctx, key) })
}
