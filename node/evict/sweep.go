package evict

import (
	"cmp"
	"context"
	"errors"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/book"
	"holdfast/node/volume"
	"holdfast/store"
)

// This file holds the way of an evicted vault's shards into the trash, and out of it. Each move is durable by
// itself and follows from the records alone, so a node that is killed goes on where it was.

// movedAtOnce is how many shards move in one step. A cancellation waits for at most one step.
const movedAtOnce = 256

// evicted stands in the trash where a release does: it is no release's name.
func evicted() ident.CID { return ident.NewCID(ident.DagCBOR, [ident.HashSize]byte{1}) }

// Sweep moves shards as their vaults' records say. One call runs at a time.
func (e *Evictor) Sweep(ctx context.Context) error {
	failed := volume.IgnorePaused(e.restore(ctx))
	for _, r := range e.All() {
		if r.Evicted() && e.Doubt() == nil {
			failed = errors.Join(failed, volume.IgnorePaused(e.sweepVault(ctx, r.Vault)))
		}
	}
	return failed
}

func (e *Evictor) sweepVault(ctx context.Context, vault ident.CID) (trouble error) {
	for after, more := (store.Key{}), true; more && ctx.Err() == nil; more = after.Vault.Defined() {
		from := after
		after = store.Key{}
		err := e.step(ctx, vault, func(p *volume.Stores, r Record) (err error) {
			after, err = e.discardSome(ctx, p, r, from)
			return err
		})
		trouble = cmp.Or(trouble, err) // of one disk, perhaps: the others' shards go
	}
	for more := true; more && ctx.Err() == nil; {
		more = false
		err := e.step(ctx, vault, func(p *volume.Stores, r Record) (err error) {
			more, err = e.eraseSome(ctx, p, r)
			return err
		})
		trouble = cmp.Or(trouble, err)
	}
	return trouble
}

// step calls f if the vault is evicted. It stays so until f returns.
func (e *Evictor) step(ctx context.Context, vault ident.CID, f func(p *volume.Stores, r Record) error) error {
	e.acting.Lock()
	defer e.acting.Unlock()
	if !e.Of(vault).Evicted() {
		return nil
	}
	return e.Volume.Use(ctx, func(p *volume.Stores) error { return f(p, e.Of(vault)) })
}

// discardSome moves a page of shards from the shelf to the trash, and returns where the next page begins.
func (e *Evictor) discardSome(ctx context.Context, p *volume.Stores, r Record, after store.Key) (next store.Key, trouble error) {
	keys, next, err := p.Book.PageOf(r.Vault, after, movedAtOnce, func(rec book.Record) bool { return !rec.Trashed })
	if err != nil {
		return store.Key{}, err
	}
	onShelf := false
	for _, k := range keys {
		// The shards of a volume that is away wait for it, and do not delay the others.
		if _, err := p.Shelf.Stat(ctx, k); err != nil {
			continue
		}
		onShelf = true
		if err := e.restartTrashTime(r.Vault); err != nil {
			return store.Key{}, err
		}
		err := p.Book.TrashEvicted(k, func() error {
			return p.Shelf.Discard(ctx, k, store.Reason{Release: evicted(), Time: ledger.Millis(e.now())})
		})
		trouble = cmp.Or(trouble, err)
	}
	// The time that these moves took must not count for the last of them.
	if onShelf {
		trouble = cmp.Or(trouble, e.count(), e.restartTrashTime(r.Vault))
	}
	return next, errors.Join(trouble, p.Book.FlushIfFull())
}

// restartTrashTime is called before a shard leaves the shelf.
//
// SPEC: The trash time begins anew while any of the vault's shards is on the shelf.
func (e *Evictor) restartTrashTime(vault ident.CID) error {
	r := e.Of(vault)
	if r.Stage == StageTrash && r.Waited == 0 {
		return nil
	}
	r.Stage, r.Waited, r.Ends = StageTrash, 0, e.now().Add(r.Wait)
	return e.put(r)
}

// eraseSome erases a part of the vault's trash as far as the budget goes, and its logs once the trash is empty.
// It also erases what had gone there for another reason, since that may wait for members that are gone.
func (e *Evictor) eraseSome(ctx context.Context, p *volume.Stores, r Record) (more bool, trouble error) {
	if !r.Due(e.now()) {
		return false, nil
	}
	list, unlisted := someTrash(ctx, p, r.Vault)
	if len(list) == 0 && unlisted == nil {
		return false, e.finish(p, r)
	}
	used, err := p.Shelf.Usage(ctx)
	if err != nil {
		return false, err
	}
	list = list[:book.Affordable(list, p.Book.Erased(e.now()), book.DeletionBudget(e.Budget, used))]
	if len(list) == 0 {
		return false, unlisted
	}
	var bytes int64
	for _, d := range list {
		bytes += d.Bytes
	}
	if err := p.Book.AddErased(e.now(), bytes); err != nil {
		return false, err
	}
	for _, d := range list {
		gone, err := p.Book.Erase(d.Key, func() error { return p.Shelf.Erase(ctx, d.Key) })
		if _, hadMoved := p.Book.Moved(d.Key); gone && hadMoved {
			err = p.Book.ForgetMoved(d.Key)
		}
		more, trouble = more || gone, cmp.Or(trouble, err)
	}
	return more && trouble == nil, errors.Join(trouble, p.Book.FlushIfFull())
}

// finish erases the logs, which have no trash and could be read until now.
func (e *Evictor) finish(p *volume.Stores, r Record) error {
	if r.Stage == StageErased {
		return nil
	}
	if err := e.Doubt(); err != nil {
		return err
	}
	if err := p.Logs.Evict(r.Vault); err != nil {
		return err
	}
	e.Log.Info("erased an evicted vault", "vault", r.Vault.String())
	r.Stage = StageErased
	return e.put(r)
}

// someTrash lists the first shards of a vault's trash.
func someTrash(ctx context.Context, p *volume.Stores, vault ident.CID) (list []store.Discarded, _ error) {
	for d, err := range p.Shelf.Discards(ctx, vault) {
		if err != nil {
			return list, err
		}
		list = append(list, d)
		if len(list) == movedAtOnce {
			break
		}
	}
	return list, nil
}

// restore brings back the shards of the evictions that were taken back, or whose records are lost.
func (e *Evictor) restore(ctx context.Context) error {
	e.acting.Lock()
	isDone := e.restored
	e.restored = true // until an eviction is taken back, also during this pass
	e.acting.Unlock()
	if isDone {
		return nil
	}
	err := e.Volume.Use(ctx, func(p *volume.Stores) (trouble error) {
		for d, err := range p.Shelf.Discards(ctx, ident.CID{}) {
			if err != nil {
				return errors.Join(trouble, err)
			}
			if d.Release == evicted() {
				trouble = cmp.Or(trouble, e.recall(ctx, p, d))
			}
		}
		return trouble
	})
	if err != nil {
		e.acting.Lock()
		defer e.acting.Unlock()
		e.restored = false
	}
	return err
}

func (e *Evictor) recall(ctx context.Context, p *volume.Stores, d store.Discarded) error {
	if e.Of(d.Vault).Evicted() {
		return nil
	}
	return errors.Join(p.Book.Recall(d, func() error { return p.Shelf.Recall(ctx, d.Key) }), p.Book.FlushIfFull())
}
