package volume

import (
	"context"
	"errors"
	"io/fs"
	"iter"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/node/book"
	"holdfast/store"
)

// Reconcile makes the book agree with the shelf, from which it may differ after a
// crash, or when a volume has come back: shards that the book does not know are entered
// as if they had just arrived, those in the trash are marked, and those that are in
// neither are forgotten. What is too old to be remembered goes.
//
// Both are gone through once, in the order of keys; no file is opened but for what they
// do not agree about.
func (p *Stores) Reconcile(ctx context.Context) error {
	trouble := p.putRight(ctx)
	if err := p.Compare(ctx); err != nil {
		return errors.Join(trouble, err)
	}
	for d, err := range p.Shelf.Discards(ctx, ident.CID{}) {
		if errors.Is(err, store.ErrPaused) {
			break // of one volume nothing can be said
		}
		if err != nil {
			return err
		}
		if err := p.enterTrashed(ctx, d.Key); err != nil {
			return err
		}
	}
	return errors.Join(trouble, p.Book.Prune())
}

// enterTrashed marks a shard that is in the trash. One that the book does not know is
// entered with the size of its file, a little more than the payload's.
func (p *Stores) enterTrashed(ctx context.Context, k store.Key) error {
	defer p.Book.LockShards()()
	d, err := p.Shelf.Discarded(ctx, k)
	if errors.Is(err, store.ErrNotFound) {
		return nil
	}
	if err == nil {
		err = p.Book.SetTrashed(k, d.Bytes, true)
	}
	return errors.Join(err, p.Book.FlushIfFull())
}

// putRight makes the volumes agree with themselves: an index that may be wrong is made
// again, files that are gone are noticed, and of two copies one goes.
func (p *Stores) putRight(ctx context.Context) error {
	var errs []error
	for _, d := range p.disks.all() {
		look := d.Survey
		if d.Stale() {
			look = d.Rebuild
		}
		err := look(ctx)
		if err != nil && !errors.Is(err, store.ErrPaused) && !errors.Is(err, fs.ErrClosed) {
			errs = append(errs, err)
		}
	}
	_, err := p.Shelf.Tidy(ctx)
	return errors.Join(append(errs, err)...)
}

// Survey enters the readable shards that the volumes' indexes lack. It leaves errors to
// Reconcile, so that a failing disk holds up no drain.
func (p *Stores) Survey(ctx context.Context) {
	for _, d := range p.disks.all() {
		_ = d.Survey(ctx)
	}
}

// SurveyOnce is Survey for the volumes that have had none since they were opened. An index is not
// replaced while it is open, and a large disk may take longer than a caller can wait each time.
func (p *Stores) SurveyOnce(ctx context.Context) {
	for _, d := range p.disks.all() {
		if !d.Surveyed() {
			_ = d.Survey(ctx)
		}
	}
}

// Compare goes through book and shelf side by side.
func (p *Stores) Compare(ctx context.Context) (failed error) {
	c := comparison{Stores: p}
	var stop func()
	c.next, stop = iter.Pull2(p.Book.Scan())
	defer stop()
	c.advance()
	defer func() { failed = errors.Join(failed, c.tellLost()) }()
	for info, err := range p.Shelf.List(ctx, ident.CID{}) {
		if errors.Is(err, store.ErrPaused) {
			break // of one volume nothing can be said
		}
		if err == nil {
			err = c.before(ctx, info.Key)
		}
		if err != nil {
			return err
		}
		if c.more && c.known.Key == info.Key {
			trashed := c.known.Trashed
			c.advance()
			if !trashed {
				continue
			}
		}
		if err := errors.Join(p.Book.Found(info.Key, info.Size), p.Book.FlushIfFull()); err != nil {
			return err
		}
	}
	return c.before(ctx, store.Key{})
}

// comparison is at one of the book's records.
type comparison struct {
	*Stores
	next  func() (book.Entry, error, bool)
	known book.Entry
	err   error
	more  bool
	lost  map[ident.CID][]custody.Shard // forgotten, and not told yet
	count int                           // of these
}

// lostAtOnce is how many lost shards are told together.
const lostAtOnce = 4096

func (c *comparison) advance() { c.known, c.err, c.more = c.next() }

// before settles what the book has in front of a key, or all the rest for the zero key:
// the shelf has not listed it.
func (c *comparison) before(ctx context.Context, key store.Key) error {
	for ; c.more && (key == store.Key{} || c.known.Key.Compare(key) < 0); c.advance() {
		if err := errors.Join(c.err, ctx.Err()); err != nil {
			return err
		}
		gone, err := c.forgetIfMissing(ctx, c.known.Key)
		if err != nil && !errors.Is(err, store.ErrPaused) {
			return err
		}
		if gone {
			err = c.lose(c.known.Key)
		}
		if err != nil && !errors.Is(err, store.ErrPaused) {
			return err
		}
	}
	return nil
}

// lose notes a shard that is on no volume: the node says so to itself, as a member, before
// others find it. A volume that was declared lost has many of them.
func (c *comparison) lose(key store.Key) error {
	if c.lost == nil {
		c.lost = map[ident.CID][]custody.Shard{}
	}
	c.lost[key.Vault] = append(c.lost[key.Vault], custody.Shard{Segment: key.Segment, Index: key.Index})
	if c.count++; c.count < lostAtOnce {
		return nil
	}
	return c.tellLost()
}

func (c *comparison) tellLost() error {
	var errs []error
	for vault, shards := range c.lost {
		if c.lacks != nil {
			errs = append(errs, c.lacks(c.Stores, vault, shards))
		}
	}
	c.lost, c.count = nil, 0
	return errors.Join(errs...)
}

// forgetIfMissing asks the shelf and forgets with no put of the same shard between. It
// reports whether the shard is gone.
func (p *Stores) forgetIfMissing(ctx context.Context, k store.Key) (gone bool, err error) {
	defer p.Book.LockShards()()
	_, err = p.Shelf.Stat(ctx, k)
	switch {
	case errors.Is(err, store.ErrNotFound):
		if _, err := p.Shelf.Discarded(ctx, k); err == nil {
			return false, p.Book.SetTrashed(k, 0, true)
		}
		return true, p.Book.Forget(k)
	case errors.Is(err, store.ErrCorrupt):
		return false, nil // found and reported by the shelf; gone the next time
	}
	return false, err
}
