package tablestore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
)

// This file holds the rule of which commits a past time needs.

// clockSlack is how far a writer's clock may be ahead of the members'. A time beyond that has come from a jump.
const clockSlack = 10 * time.Minute

// ErrFuture says that a time has not come yet.
var ErrFuture = errors.New("that time is in the future")

// TooEarlyError says that the commits which a time needs were deleted, or that the table did not exist yet.
type TooEarlyError struct {
	At       time.Time
	Earliest time.Time // the first whole second after At that has a commit; zero if there is none
	Previous time.Time // the second of the last state before At; zero if there is none
}

func (e *TooEarlyError) Error() string {
	text := "the vault has no state of the buckets at " + e.At.UTC().Format(time.RFC3339)
	if e.Earliest.IsZero() {
		text += " or later"
	}
	if !e.Previous.IsZero() {
		text += "; the last state before that is of " + e.Previous.UTC().Format(time.RFC3339)
	}
	if !e.Earliest.IsZero() {
		text += "; the earliest possible time after that is " + e.Earliest.UTC().Format(time.RFC3339)
	}
	return text
}

// timeline has the commits of all lanes in the order of their certified times, which no device can choose.
type timeline struct {
	manifests manifests
	terms     Terms
	commits   []Commit
}

// newTimeline keeps each lane's own order. A released commit may have its device's time, which moves no other commit.
func newTimeline(ms manifests, s Standing) timeline {
	all, bound := slices.Clone(s.Commits), map[ident.PublicKey]time.Time{}
	for i, c := range all {
		if c.Time.Before(bound[c.Lane]) {
			all[i].Time = bound[c.Lane]
		} else if !c.Released {
			bound[c.Lane] = c.Time
		}
	}
	for i := len(all) - 2; i >= 0; i-- {
		if next := all[i+1]; next.Lane == all[i].Lane && next.Time.Before(all[i].Time) {
			all[i].Time = next.Time
		}
	}
	slices.SortStableFunc(all, func(a, b Commit) int { return a.Time.Compare(b.Time) })
	return timeline{ms, s.Terms, all}
}

// state reads a commit. Its epoch is 0 if it is no state of the table, is garbage, or was released and cannot be read.
func (l timeline) state(ctx context.Context, c Commit) (head, error) {
	m, err := l.manifests.read(ctx, c, l.terms)
	if errors.Is(err, ErrMalformed) || err != nil && c.Released {
		return head{Commit: c}, ctx.Err()
	}
	return head{c, m}, err
}

// since returns the time from which on a commit's state is in the past.
func (h head) since() time.Time {
	if last := time.UnixMilli(h.Time); last.After(h.Commit.Time) && last.Sub(h.Commit.Time) < clockSlack {
		return last
	}
	return h.Commit.Time
}

// start returns the commit from which the table at a time is replayed. It may be released. Its epoch is 0 if there is none.
//
// SPEC: The **starting commit** of a time is, among the commits with an epoch that were certified by then, the newest one of the
// highest generation.
func (l timeline) start(ctx context.Context, at time.Time) (best head, err error) {
	found := map[ident.PublicKey]bool{}
	for _, c := range slices.Backward(l.commits) {
		if c.Time.After(at) || found[c.Lane] {
			continue
		}
		h, err := l.state(ctx, c)
		if err != nil {
			return head{}, err
		}
		if found[c.Lane] = h.Epoch > 0 && !h.since().After(at); found[c.Lane] && h.Generation > best.Generation {
			best = h
		}
	}
	return best, nil
}

// next returns the first state after a time that is not released, nor of a writer that was replaced by then.
func (l timeline) next(ctx context.Context, at time.Time, generation uint64) (head, error) {
	for _, c := range l.commits {
		if c.Released || c.Time.Add(clockSlack).Before(at) {
			continue
		}
		if h, err := l.state(ctx, c); err != nil || h.Epoch > 0 && h.Generation >= generation && h.since().After(at) {
			return h, err
		}
	}
	return head{}, nil
}

func (l timeline) tooEarly(ctx context.Context, at time.Time, start head) error {
	h, err := l.next(ctx, at, start.Generation)
	if err != nil {
		return err
	}
	early := &TooEarlyError{At: at, Earliest: h.firstSecond()}
	if err := l.addNeighbours(ctx, early); err != nil {
		return err
	}
	return early
}

func (h head) firstSecond() time.Time {
	if h.Epoch == 0 {
		return time.Time{}
	}
	return h.since().Add(time.Second - 1).Truncate(time.Second)
}

// follows reports whether a commit may continue the chain of a starting commit.
func (c Commit) follows(start Commit) bool {
	if c.Lane == start.Lane {
		return c.Height > start.Height
	}
	return !c.Time.Before(start.Time)
}

// Superseded returns the commits that the table needs at no time from a given one on, and the earliest time at which
// it can be read without them. They are not released, and may be held.
//
// SPEC: A time needs its starting commit and every later commit, except those of writers that the starting commit has replaced.
func Superseded(ctx context.Context, commits Commits, from time.Time) (old []Commit, earliest time.Time, err error) {
	ms := newManifests(commits)
	el, err := ms.elect(ctx)
	if err != nil {
		return nil, earliest, err
	}
	if !el.Proven {
		return nil, earliest, errUnproven
	}
	l := newTimeline(ms, el.Standing)
	start, err := l.start(ctx, from)
	if err == nil && (start.Epoch == 0 || start.Commit.Released) {
		start, err = l.next(ctx, from, start.Generation)
	}
	if err != nil || start.Epoch == 0 {
		return nil, earliest, err
	}
	for _, c := range l.commits {
		of := el.lanes[c.Lane]
		replaced := c.Lane != start.Commit.Lane && of.generation < start.Generation && !start.since().After(from)
		claims := of.generation > start.Generation && c.Entry == of.newest.Entry // its takeover is not finished
		if !c.Released && !claims && c.Entry != start.Commit.Entry && (replaced || !c.follows(start.Commit) && !c.Time.After(from)) {
			old = append(old, c)
		}
	}
	return old, start.firstSecond(), nil
}

func checkPast(l Ledger, at time.Time) error {
	if at.After(l.Now().Add(time.Minute)) {
		return fmt.Errorf("%s: %w", at.UTC().Format(time.RFC3339), ErrFuture)
	}
	return nil
}
