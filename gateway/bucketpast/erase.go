package bucketpast

import (
	"bytes"
	"context"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
	"holdfast/ledger"
)

// lateRounds is how many rounds of upkeep may pass beyond the waiting times.
const lateRounds = 3

// Erasure says what erasing the deleted data copies, and what keeps that data afterwards.
type Erasure struct {
	tablestore.Erasure
	States      []KeepingState
	LockedUntil time.Time // the end of the last hold for locked versions that may keep deleted data; zero without one
	OpenLoss    bool      // a sudden loss keeps the state before it until it is accepted
	ByRequest   bool      // automatic expiry does not free all earlier commits
	Unheld      time.Time // when the data that no hold keeps has left the nodes; with ByRequest, at the earliest
	Last        time.Time // the same for all of it
}

// KeepingState is a held state.
type KeepingState struct {
	ID        string
	At, Until time.Time
	Deleted   int64 // its versions that the buckets no longer have; -1 if it cannot be read
}

// PlanErasure commits, and changes nothing else.
func (k *Keeper) PlanErasure(ctx context.Context) (e Erasure, err error) {
	if e.Erasure, err = k.store.PlanErasure(ctx); err != nil {
		return e, err
	}
	if e.States, err = k.keepingStates(ctx); err != nil {
		return e, err
	}
	standing, err := k.vault.Sync(ctx)
	if err != nil {
		return e, err
	}
	now := k.vault.Now()
	commits := slices.DeleteFunc(slices.Clone(standing.Commits), func(c tablestore.Commit) bool { return c.Released })
	for _, c := range commits {
		e.ByRequest = e.ByRequest || !k.store.Wrote(c)
		if c.HeldUntil.After(later(now, e.LockedUntil)) && k.store.LocksKeep(ctx, c, e.Erasure) {
			e.LockedUntil = c.HeldUntil
		}
	}
	e.setDates(k.vault.TermsOf(commits), now)
	kept, err := k.losses.Kept(ctx)
	e.OpenLoss = len(kept) > 0
	return e, err
}

func (e *Erasure) setDates(t ledger.Terms, now time.Time) {
	wait := max(t.Retention, time.Duration(t.Expiry.After)*time.Second)
	if e.ByRequest = e.ByRequest || t.Expiry.After == 0; e.ByRequest {
		wait = max(t.Retention, t.Cooling)
	}
	leaving := t.Trash + lateRounds*period(t)
	e.Unheld = now.Add(wait + leaving)
	e.Last = later(e.Unheld, e.LockedUntil.Add(leaving))
	for _, s := range e.States {
		e.Last = later(e.Last, s.Until.Add(leaving))
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

func (k *Keeper) keepingStates(ctx context.Context) (all []KeepingState, _ error) {
	held, err := tablestore.HeldStates(ctx, k.vault, k.vault.Now())
	if err != nil {
		return nil, err
	}
	for _, s := range held {
		deleted, err := k.deletedSince(ctx, s.Entry)
		if err != nil { // a damaged state must not stop the erasure
			deleted = -1
		}
		all = append(all, KeepingState{s.Entry.Hex(), s.At, s.HeldUntil, deleted})
	}
	return all, ctx.Err()
}

func (k *Keeper) deletedSince(ctx context.Context, state ident.CID) (n int64, _ error) {
	past, err := k.store.StateOf(ctx, state)
	if err != nil {
		return 0, err
	}
	defer past.Close()
	for d, err := range tablestore.Differences(ctx, past, k.store, nil) {
		if err != nil {
			return 0, err
		}
		if gone, err := versionIsGone(tablestore.Paged(ctx, k.store), d.Then); err != nil {
			return 0, err
		} else if gone {
			n++
		}
	}
	return n, nil
}

// versionIsGone reports whether an earlier row has a version with content that is now neither the current one nor an old one.
func versionIsGone(now table.View, earlier table.Row) (bool, error) {
	o, err := bucket.VersionIn(earlier)
	if err != nil || o == nil || o.Marker {
		return false, err
	}
	current, old := o.RowKeys()
	for _, key := range [][]byte{current, old} {
		row, _, err := now.Get(key)
		if err != nil {
			return false, err
		}
		if p, err := bucket.VersionIn(row); err != nil || p != nil && bytes.Equal(p.Identity(), o.Identity()) {
			return false, err
		}
	}
	return true, nil
}
