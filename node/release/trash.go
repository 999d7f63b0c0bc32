package release

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/book"
	"holdfast/node/metrics"
	"holdfast/node/volume"
	"holdfast/store"
)

// mover moves shards of a release to the trash, back, and out of it. It asks nobody:
// who calls it has. Each batch of moves is durable by itself, so that a node which is killed in
// between goes on where it was.
type mover struct {
	trash  store.Trash
	book   *book.Book
	budget int64 // of bytes erased in 24 hours, as configured
	usage  func(ctx context.Context) (store.Usage, error)
	now    func() time.Time
	meters *metrics.Meters
	log    *slog.Logger
	strays *strays // of this look; nil to list the trash for each release
}

// batchSize is how many shards share the flushes of their folders. Puts and receipts wait for one batch.
const batchSize = 64

// discard moves every shard of a release that is on the shelf to the trash.
func (m mover) discard(ctx context.Context, release ledger.Release) error {
	keys, err := m.book.KeysOf(release)
	if err != nil {
		return err
	}
	moved := 0
	for batch := range slices.Chunk(keys, batchSize) {
		results := m.book.TrashReleased(batch, func(keys []store.Key) []error {
			return m.trash.DiscardAll(ctx, keys, store.Reason{Release: release.CID(), Time: ledger.Millis(m.now())})
		})
		if ctx.Err() != nil {
			return ctx.Err()
		}
		for _, result := range results {
			// The shelf reports a shard that is lost or in quarantine. For a volume that is away, the next look tries again.
			if !volume.IsAbsent(result.Err) && !errors.Is(result.Err, store.ErrPaused) {
				err = cmp.Or(err, result.Err) // of one disk, perhaps: the others' shards go
			}
			if result.Gone {
				moved++
			}
		}
	}
	if moved > 0 {
		m.log.Info("deleted shards are in the trash", "vault", release.Vault.String(), "release", release.CID().String(), "shards", moved)
	}
	return errors.Join(err, m.book.FlushIfFull())
}

// recall brings back what releases have put into the trash.
func (m mover) recall(ctx context.Context, vault ident.CID, releases []ident.CID) error {
	back, trouble := 0, error(nil)
	for d, err := range m.trash.Discards(ctx, vault) {
		if err != nil {
			return err
		}
		if !slices.Contains(releases, d.Release) {
			continue
		}
		err := m.book.Recall(d, func() error { return m.trash.Recall(ctx, d.Key) })
		switch {
		case err == nil, errors.Is(err, store.ErrNotFound):
			back++
		case ctx.Err() != nil:
			return ctx.Err()
		default:
			trouble = cmp.Or(trouble, err) // of one disk, perhaps: the others' come back
		}
	}
	if back > 0 {
		m.log.Info("restored shards from the trash: their deletion was undone, or the members do not know it", "vault", vault.String(), "shards", back)
	}
	return trouble
}

// disown brings back what releases have put into the trash, and forgets those with nothing left there:
// a liar can withhold from the members more certificates than a holder follows. Any n-q+f+1 members that
// confirm one later include an honest one that got it since, and so shows it under a new number.
//
// SPEC: The holder then forgets a release without an undo until a member shows it again.
func (m mover) disown(ctx context.Context, vault ident.CID, releases []ident.CID) error {
	trouble := m.recall(ctx, vault, releases)
	trashed := map[ident.CID]bool{}
	for d, err := range m.trash.Discards(ctx, vault) {
		if err != nil {
			return errors.Join(trouble, err)
		}
		trashed[d.Release] = true
	}
	empty := slices.DeleteFunc(slices.Clone(releases), func(id ident.CID) bool { return trashed[id] })
	return errors.Join(trouble, m.book.DropReleases(vault, empty...))
}

// eraseAtOnce is how many shards get their tombstones in one go.
const eraseAtOnce = 256

// erase erases the shards of a release that have been in the trash long enough, as
// far as the budget goes.
func (m mover) erase(ctx context.Context, release ledger.Release, stay time.Duration) error {
	due, err := m.overdue(ctx, release, stay)
	for len(due) > 0 && ctx.Err() == nil {
		n := min(len(due), eraseAtOnce)
		done, failed := m.eraseSome(ctx, due[:n])
		err = cmp.Or(err, failed)
		if done < n {
			if failed == nil {
				m.log.Info("today's deletion budget is used up: the rest waits", "vault", release.Vault.String(), "shards", len(due)-done)
			}
			return err
		}
		due = due[n:]
	}
	return err
}

// overdue lists what a release has in the trash for long enough by this clock. What another
// release has put there, which may be half taken back, counts from when this one was learnt.
func (m mover) overdue(ctx context.Context, release ledger.Release, stay time.Duration) (due []store.Discarded, err error) {
	k, _, err := m.book.Release(release.Vault, release.CID())
	if err != nil {
		return nil, err
	}
	list, err := m.inTrash(ctx, release)
	if errors.Is(err, store.ErrPaused) {
		err = nil // a volume is away: what is in its trash stays there
	}
	now := m.now()
	for _, d := range list {
		since := d.Time
		if d.Release != release.CID() {
			if !d.Release.Defined() {
				continue
			}
			since, d.Release = max(since, k.Since), release.CID()
		}
		if now.Sub(ledger.Time(since)) >= stay {
			due = append(due, d)
		}
	}
	return due, err
}

// eraseSome erases as many of a list as the budget allows, from its beginning, and returns how
// many that are. One that cannot be erased, of a bad disk perhaps, does not keep the others.
func (m mover) eraseSome(ctx context.Context, list []store.Discarded) (int, error) {
	u, err := m.usage(ctx)
	if err != nil {
		return 0, err
	}
	list = list[:book.Affordable(list, m.book.Erased(m.now()), book.DeletionBudget(m.budget, u))]
	if len(list) == 0 {
		return 0, nil
	}
	if err := m.book.AddTombstones(list); err != nil {
		return 0, err
	}
	trouble := error(nil)
	for batch := range slices.Chunk(list, batchSize) {
		trouble = cmp.Or(trouble, m.eraseBatch(ctx, batch))
	}
	return len(list), cmp.Or(trouble, m.book.FlushIfFull())
}

// eraseBatch erases shards whose tombstones are durable, and returns the first failure.
func (m mover) eraseBatch(ctx context.Context, batch []store.Discarded) (trouble error) {
	keys := make([]store.Key, len(batch))
	for i, d := range batch {
		keys[i] = d.Key
	}
	results := m.book.EraseAll(keys, func(keys []store.Key) []error { return m.trash.EraseAll(ctx, keys) })
	for i, d := range batch {
		if !errors.Is(results[i].Err, store.ErrNotFound) {
			trouble = cmp.Or(trouble, results[i].Err)
		}
		if results[i].Gone {
			m.meters.Released.Add(float64(d.Bytes))
			m.log.Info("erased a deleted shard", "shard", d.Key.String(), "vault", d.Vault.String(), "release", d.Release.String())
		}
	}
	return trouble
}

// any reports whether something of a release is still here.
func (m mover) any(ctx context.Context, release ledger.Release) (bool, error) {
	keys, err := m.book.KeysOf(release)
	if err != nil || len(keys) > 0 {
		return true, err
	}
	list, err := m.inTrash(ctx, release)
	return err != nil || slices.ContainsFunc(list, func(d store.Discarded) bool { return d.Release == release.CID() }), err
}

// nextDue returns when there is more to do with a release whose trash time ends at a time: now, if that has
// passed or a shard has not reached the trash.
func (m mover) nextDue(release ledger.Release, end time.Time) time.Time {
	now := m.now()
	keys, err := m.book.KeysOf(release)
	if err != nil || end.Before(now) || slices.ContainsFunc(keys, func(k store.Key) bool {
		r, _, err := m.book.Get(k)
		return err != nil || !r.Trashed
	}) {
		return now
	}
	return end
}
