package bucketpast

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/vault/deletion/longpast"
)

// monthly is what a Keeper remembers of the long past. The ledger has all that must survive a restart.
type monthly struct {
	mu     fan.LongLock
	month  time.Time // nothing more is due in this month under rule
	rule   longpast.Rule
	passed map[ident.CID]bool // commits that do not count as a month's first state
	after  takeover           // states from before its rewinds do not count either
	waits  atomic.Bool        // the hold that is due waits for a rewind
}

// HoldLongPast makes the present month's hold if it is due, and reports whether it has made one.
func (k *Keeper) HoldLongPast(ctx context.Context) (made bool, err error) {
	m := &k.monthly
	m.mu.Lock()
	defer m.mu.Unlock()
	rule := k.vault.LongPast()
	now := k.vault.Now()
	if !rule.On() || m.rule == rule && m.month.Equal(longpast.Month(now)) {
		return false, nil
	}
	if m.after, err = k.lastTakeover(ctx); err != nil {
		return false, fmt.Errorf("hold this month's first state: %w", err)
	}
	held, err := heldThisYear(ctx, k.vault, now)
	unheld := dueAfter(held, rule, now) > 0
	// SPEC: A writer counts only its own held states, since those of the writer before may be a thief's.
	held = slices.DeleteFunc(held, func(s tablestore.State) bool { return !k.store.Wrote(s.Commit) })
	term := dueAfter(held, rule, now)
	waits := term > 0 && k.awaitsRewind(ctx, m.after)
	m.waits.Store(waits)
	if err == nil && term > 0 && !waits {
		month := longpast.Month(now)
		beganUnrewound := m.after.Time < month.UnixMilli() && month.UnixMilli() < m.after.Rewound
		made, err = k.holdFirst(ctx, month, term, unheld && !beganUnrewound)
	}
	if err != nil {
		return false, fmt.Errorf("hold this month's first state: %w", err)
	}
	if made || term == 0 {
		m.rule, m.month = rule, longpast.Month(now)
	}
	return made, nil
}

// BeginLongPast lets no commit so far count as the month's first state. Those of a copy are unfinished, or of older data.
func (k *Keeper) BeginLongPast(ctx context.Context) error {
	k.monthly.mu.Lock()
	defer k.monthly.mu.Unlock()
	standing, err := k.vault.Sync(ctx)
	for _, c := range standing.Commits {
		k.monthly.passed[c.Entry] = true
	}
	return err
}

// heldThisYear includes states that were deleted since, and leaves out those that a move has carried.
func heldThisYear(ctx context.Context, v tablestore.Commits, now time.Time) ([]tablestore.State, error) {
	held, err := tablestore.States(ctx, v, func(c tablestore.Commit) bool {
		return c.HeldUntil.After(now) && !c.Time.Before(longpast.Year(now))
	})
	return slices.DeleteFunc(held, func(s tablestore.State) bool { return !s.Label.IsZero() }), err
}

func dueAfter(states []tablestore.State, rule longpast.Rule, now time.Time) longpast.Term {
	var held []longpast.Held
	for _, s := range states {
		held = append(held, longpast.Held{Certified: s.Time, Until: s.HeldUntil})
	}
	return rule.Due(now, held)
}

// holdFirst holds this device's first state of a month. If no writer has held that month, it also holds the month's start.
func (k *Keeper) holdFirst(ctx context.Context, month time.Time, term longpast.Term, withStart bool) (made bool, err error) {
	first, err := k.firstState(ctx, month)
	if err != nil || first.Time.Before(month) { // there is none yet, or the members' month has not begun
		return false, err
	}
	var start []tablestore.Commit
	if withStart {
		if start, err = startOf(ctx, k.vault, month); err != nil {
			return false, err
		}
	}
	return true, k.vault.HoldStates(ctx, first.Entry, entries(start), term.End(first.Time))
}

// startOf returns the commits that have the table as it was when a month began. Some may be of an earlier writer.
//
// SPEC: A month without an opening state gets the same hold on the commits that its first moment needs.
func startOf(ctx context.Context, v tablestore.Commits, month time.Time) ([]tablestore.Commit, error) {
	states, err := tablestore.States(ctx, v, func(c tablestore.Commit) bool { return !c.Released && !c.Time.Before(month) })
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(states, isOpening); i >= 0 {
		return []tablestore.Commit{states[i].Commit}, nil
	}
	needed, err := tablestore.Needed(ctx, v, month.Add(-time.Millisecond))
	if len(needed) > 3 { // the others are the daily commits of an idle table
		needed = slices.Delete(needed, 1, len(needed)-2)
	}
	return slices.DeleteFunc(needed, func(c tablestore.Commit) bool { return c.Released }), err
}

func isOpening(s tablestore.State) bool { return s.Opening && s.Label.IsZero() }

// firstState returns this device's opening state of a month, or else its first state. It commits if that is still to come.
func (k *Keeper) firstState(ctx context.Context, month time.Time) (none tablestore.Commit, _ error) {
	states, isNew, err := k.ownStates(ctx, month)
	if err != nil {
		return none, err
	}
	if isNew {
		return k.firstFilled(ctx, states)
	}
	decides := func(s tablestore.State) bool { return s.Opening || !s.Changed.Before(month) }
	if !slices.ContainsFunc(states, decides) {
		if err := k.store.CommitLogs(ctx); err != nil { // the month's first writes may be waiting for it
			return none, err
		}
		if states, _, err = k.ownStates(ctx, month); err != nil || len(states) == 0 {
			return none, err
		}
	}
	return states[max(slices.IndexFunc(states, isOpening), 0)].Commit, nil
}

// ownStates returns the states that count as this device's of a month, and whether the vault has no earlier commit.
func (k *Keeper) ownStates(ctx context.Context, month time.Time) (_ []tablestore.State, isNew bool, _ error) {
	isNew = true
	states, err := tablestore.States(ctx, k.vault, func(c tablestore.Commit) bool {
		isNew = isNew && !c.Time.Before(month)
		return !c.Time.Before(month) && !c.Released && k.store.Wrote(c) && !k.monthly.passed[c.Entry]
	})
	return slices.DeleteFunc(states, func(s tablestore.State) bool {
		return !s.Label.IsZero() || s.Changed.UnixMilli() < k.monthly.after.Rewound
	}), isNew, err
}

// firstFilled returns the first of some states that has an object. Without one it commits, unless the table has none either.
//
// SPEC: In the month of the first commit, states count from the first that has an object.
func (k *Keeper) firstFilled(ctx context.Context, states []tablestore.State) (none tablestore.Commit, _ error) {
	for _, s := range states {
		if filled, err := k.isFilled(ctx, s); err != nil || filled {
			return s.Commit, err
		}
		k.monthly.passed[s.Entry] = true
	}
	if filled, err := hasObjects(ctx, k.store); err != nil || !filled {
		return none, err
	}
	return k.store.Commit(ctx)
}

func (k *Keeper) isFilled(ctx context.Context, s tablestore.State) (bool, error) {
	past, err := k.store.StateOf(ctx, s.Entry)
	if err != nil {
		return false, err
	}
	defer past.Close() // it removes a cache
	return hasObjects(ctx, past)
}

func hasObjects(ctx context.Context, r table.Reader) (bool, error) {
	for b, err := range bucket.All(tablestore.Paged(ctx, r), "") {
		if err != nil {
			return false, err
		}
		if some, err := b.Versions(bucket.Query{Max: 1}); err != nil || len(some.Items) > 0 {
			return err == nil, err
		}
	}
	return false, nil
}
