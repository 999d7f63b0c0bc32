package tablestore

import (
	"context"
	"slices"
	"time"
)

// This file holds the rule of when a time means one commit, without the writes that follow it.

// lastLabel is the start of the year 9000. Later times cannot be printed in every form.
const lastLabel = 221_845_392_000_000

func (m manifest) label() time.Time {
	if m.Label <= 0 || m.Label > lastLabel {
		return time.Time{}
	}
	return time.UnixMilli(m.Label).Truncate(time.Second)
}

func (c Commit) wasHeld() bool { return !c.Released && !c.HeldUntil.IsZero() }

// second returns the whole second that names a state.
//
// SPEC: A label names its state only if it lies before the vault's first commit.
func (l timeline) second(h head) time.Time {
	if label := h.label(); !label.IsZero() && h.Commit.wasHeld() && l.precedes(label.Add(time.Second-1)) {
		return label
	}
	return h.firstSecond()
}

// exactTime tells apart the held states of one second, so that a writer cannot hide one behind another.
func (h head) exactTime() time.Time { return h.firstSecond().Add(time.Duration(h.Commit.Height)) }

func (h head) isExactly(at time.Time) bool { return h.Commit.wasHeld() && at.Equal(h.exactTime()) }

// opensAt reports whether a time lies in the second that names a held opening state. Writes can precede it if the commit was slow.
//
// SPEC: A held opening state is always read alone within its second.
func (h head) opensAt(at time.Time) bool {
	return h.Commit.wasHeld() && h.isOpening() && at.Truncate(time.Second).Equal(h.firstSecond())
}

func (l timeline) precedes(at time.Time) bool { return at.Before(l.commits[0].Time) }

// each calls f with those of some chosen commits that are states.
func (l timeline) each(ctx context.Context, choose func(Commit) bool, f func(head)) error {
	for _, c := range l.commits {
		if !choose(c) {
			continue
		}
		h, err := l.state(ctx, c)
		if err != nil {
			return err
		}
		if h.Epoch > 0 {
			f(h)
		}
	}
	return nil
}

// named returns the state in whose second a time lies. Of several it takes the one with that exact time, the
// first held one, or else the last. Its epoch is 0 if there is none.
func (l timeline) named(ctx context.Context, at time.Time) (found head, err error) {
	second := at.Truncate(time.Second)
	candidate := func(c Commit) bool {
		near := !c.Time.After(at) && at.Sub(c.Time) < clockSlack+2*time.Second
		return !c.Released && near || c.wasHeld() && l.precedes(at)
	}
	err = l.each(ctx, candidate, func(h head) {
		inSecond := second.Equal(l.second(h)) || second.Equal(h.firstSecond())
		if h.isExactly(at) || inSecond && !found.Commit.wasHeld() {
			found = h
		}
	})
	return found, err
}

// standsAlone reports whether expiry has reached a held commit. What is left after it may then be a thief's choice.
//
// SPEC: A held state is read alone once the commit before it, or any later one, is released.
func (l timeline) standsAlone(held Commit) bool {
	i := slices.IndexFunc(l.commits, func(c Commit) bool { return c.Entry == held.Entry })
	return held.wasHeld() && slices.ContainsFunc(l.commits[max(i-1, 0):], func(c Commit) bool { return c.Released })
}

func (s *Snapshot) loadAlone(ctx context.Context, h head) error {
	s.adopt(h)
	s.Commit, s.Complete = h.Commit, true
	return s.rebuild(ctx, h, nil)
}

// addNeighbours enters the last state before a time that has none, and the carried states on both sides.
func (l timeline) addNeighbours(ctx context.Context, e *TooEarlyError) error {
	add := func(h head) {
		switch at := l.second(h); {
		case !at.After(e.At) && at.After(e.Previous):
			e.Previous = at
		case at.After(e.At) && (e.Earliest.IsZero() || at.Before(e.Earliest)):
			e.Earliest = at
		}
	}
	if l.precedes(e.At) {
		return l.each(ctx, Commit.wasHeld, add)
	}
	return l.each(ctx, func(c Commit) bool { return !c.Released && c.Time.Before(e.At) }, add)
}
