package bucketcopy

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"slices"

	"holdfast/bucket"
	"holdfast/bucket/locked"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketpast"
)

// This file holds the rule of how the locks that only holds show are copied.
//
// SPEC: A locked version that the source's bucket has dropped or unlocked gets a hold in the destination, and stays out of its bucket.

// stagedPrefix begins the keys of the rows that keep such a version's content until its hold is made.
const stagedPrefix = "cs"

func onlyHeld(v locked.Version) bool { return v.State == locked.Dropped || v.State == locked.Unlocked }

// lockedVersions yields all locked versions of the source.
func (s *Source) lockedVersions(ctx context.Context) iter.Seq2[locked.Version, error] {
	if s.Locked == nil {
		return func(func(locked.Version, error) bool) {}
	}
	return s.Locked.Versions(ctx, "")
}

// heldVersions yields the versions that a copy has to hold by itself.
func heldVersions(ctx context.Context, from *Source, choice Choice, r Result) iter.Seq2[bucket.Held, error] {
	return func(yield func(bucket.Held, error) bool) {
		for v, err := range from.lockedVersions(ctx) {
			if (err != nil || onlyHeld(v) && !choice.Leaves(v.Object) && !r.refused(v.Bucket)) && !yield(v.Held, err) {
				return
			}
		}
	}
}

// stage stores versions outside the buckets.
type stage struct {
	from     *Source
	to       Store
	versions uint64
}

// copyHeld returns how many versions it could not read.
func copyHeld(ctx context.Context, from *Source, to Store, keeper *bucketpast.Keeper, o Options, r Result) (lost int64, err error) {
	s := stage{from: from, to: to}
	if err := s.clear(ctx); err != nil { // what an interrupted run has left
		return 0, err
	}
	err = keeper.HoldOutside(ctx, heldVersions(ctx, from, o.Choice, r), func(h bucket.Held) (bucket.Held, error) {
		stored, unread, err := s.bring(ctx, h)
		if err != nil || unread == nil {
			return stored, err
		}
		lost++
		o.Lost(Loss{Bucket: h.Bucket, Key: h.Key, Version: h.Version(), Locked: true, Err: unread})
		return h, bucketpast.ErrSkip
	})
	if err != nil {
		return lost, fmt.Errorf("copy the locked versions that only holds keep: %w", err)
	}
	return lost, s.clear(ctx)
}

// bring returns a version with the destination's chunks. Unread is a failure of the source, and err any other.
func (s *stage) bring(ctx context.Context, h bucket.Held) (_ bucket.Held, unread, err error) {
	s.versions++
	prefix := binary.BigEndian.AppendUint64([]byte(stagedPrefix), s.versions)
	parts, own := append(slices.Clip(prefix), 'p'), append(slices.Clip(prefix), 'v')
	for part, unread := range h.Parts {
		if unread == nil {
			unread, err = s.put(ctx, parts, part)
		}
		if unread != nil || err != nil {
			return h, unread, err
		}
	}
	if unread, err := s.put(ctx, own, h.AsCurrent()); unread != nil || err != nil { // h.Row may have the weaker lock
		return h, unread, err
	}
	for h.Row, err = range s.staged(ctx, own) {
		h.Parts = s.staged(ctx, parts)
	}
	return h, nil, err
}

func (s *stage) put(ctx context.Context, prefix []byte, row table.Row) (unread, err error) {
	row.Key = slices.Concat(prefix, row.Key)
	one := step{changes: []change{{Row: row, foreign: true}}}
	_, err = one.write(ctx, s.from.Locked, s.to, s.from.Number, func(tx table.Tx, kept []change) error {
		for _, c := range kept {
			tx.Put(c.Row)
		}
		return nil
	})
	return one.changes[0].lost, err
}

// staged yields rows under their own keys.
func (s *stage) staged(ctx context.Context, prefix []byte) iter.Seq2[table.Row, error] {
	return func(yield func(table.Row, error) bool) {
		for row, err := range rowsOf(tablestore.Paged(ctx, s.to), prefix) {
			if err == nil {
				row.Key = row.Key[len(prefix):]
			}
			if !yield(row, err) {
				return
			}
		}
	}
}

func (s *stage) clear(ctx context.Context) (err error) {
	const most = 256 // rows in one transaction
	for n := most; n == most && err == nil; {
		n = 0
		err = s.to.Update(ctx, func(tx table.Tx) error {
			for row, err := range rowsOf(tx, []byte(stagedPrefix)) {
				if err != nil || n == most {
					return err
				}
				tx.Delete(row.Key)
				n++
			}
			return nil
		})
	}
	return err
}

// held compares the versions that only holds keep. Both vaults list them in the same order.
func (c *comparison) held(ctx context.Context, from, to *Source, choice Choice, r Result) error {
	next, stop := iter.Pull2(to.lockedVersions(ctx))
	defer stop()
	got, failure, more := next()
	c.to, c.since = to.Locked, 0 // the logs of holds have numbers of their own
	defer func(log uint64) { c.NextLog = log }(c.NextLog)
	lacking := int64(0)
	for want, err := range heldVersions(ctx, from, choice, r) {
		for err == nil && more && failure == nil && slices.Compare(got.Identity(), want.Identity()) < 0 {
			got, failure, more = next()
		}
		if err = errors.Join(err, failure); err != nil {
			return err
		}
		if !more || !slices.Equal(got.Identity(), want.Identity()) || !got.Lock.Covers(want.Lock, to.Now) {
			lacking++
		} else if err := c.version(ctx, want, got.Held); err != nil {
			return err
		}
	}
	if lacking > r.LostHeld {
		return fmt.Errorf("%w: %d locked versions have no hold", ErrDiffers, lacking)
	}
	if len(c.want) == 0 {
		return nil
	}
	return c.flush(ctx)
}

func (c *comparison) version(ctx context.Context, want, got bucket.Held) error {
	original, err := want.Content()
	if err != nil {
		return err
	}
	copied, err := got.Content()
	if err != nil {
		return err
	}
	return c.content(ctx, table.Row{Chunks: original}, table.Row{Key: got.Identity(), Chunks: copied})
}
