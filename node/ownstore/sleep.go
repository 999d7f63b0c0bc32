package ownstore

import (
	"context"
	"reflect"
	"slices"
	"strconv"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/system/linkguard"
	"holdfast/store/seats"
)

// This file holds when a store that runs leaves its disks alone.
//
// SPEC: A store falls asleep 90 seconds after its last use, unless it has work left or a fault.

const (
	// sleepAfter is longer than a ledger waits with its last flush, and than a steward waits between two looks.
	sleepAfter = 90 * time.Second

	firstUpkeep = 75 * time.Minute // after the start, when the hourly loops have fallen due
	upkeepEvery = 20 * time.Hour   // the first use after that long begins the next one
	upkeepFor   = 30 * time.Minute // enough for work that takes several rounds

	checkEvery   = 24 * time.Hour           // how often a timer's check wakes the store
	longestSleep = checkEvery + 2*time.Hour // so the hourly check comes first
	glanceEvery  = time.Minute              // at the marks of the folders, which the system has in memory
)

// sleeper decides when the loops of the seats are held.
type sleeper struct {
	doze    *bg.Doze
	started time.Time
	upkeep  time.Time // when the last one began; zero before the first
}

// look is called every second, and reports whether the store sleeps.
func (s *sleeper) look(hasWork bool) bool {
	if s.isUpkeepDue() {
		s.upkeep = time.Now()
	}
	if hasWork || time.Since(s.upkeep) < upkeepFor {
		s.doze.Use()
	}
	s.doze.SleepAfter(sleepAfter)
	return s.doze.IsAsleep()
}

// SPEC: Once a day, it stays awake for half an hour to check and repair its data.
func (s *sleeper) isUpkeepDue() bool {
	switch {
	case s.upkeep.IsZero():
		return time.Since(s.started) >= firstUpkeep
	case s.doze.IsAsleep():
		return s.doze.Idle() >= longestSleep
	}
	return time.Since(s.upkeep) >= upkeepEvery
}

// withRounds gives the seats a common beat and a common sleep, unless the caller runs their rounds itself.
func withRounds(ctx context.Context) context.Context {
	if bg.RoundsOf(ctx) != nil {
		return ctx
	}
	return bg.WithRounds(ctx, &bg.Rounds{Beat: beat, Doze: bg.NewDoze()})
}

// sleepIfIdle returns at once while the store is needed, and else when it is needed again, or when hosts reports false.
func (s Store) sleepIfIdle(ctx context.Context, rule *sleeper, l seats.Layout, all []*worker, hosts func() bool) {
	hasWork := func() bool { return s.isCalled(l) || hasUnsettled(l, all) }
	if rule.doze == nil || !rule.look(hasWork()) {
		return
	}
	unlock, _ := s.lock(ctx, asleepLock, lookEvery) // without it, the checks wake the store
	defer unlock()
	home, glanced := s.homeLayout(), time.Time{}
	for hosts() {
		hasChanged := !reflect.DeepEqual(home, s.homeLayout())
		if time.Since(glanced) >= glanceEvery {
			glanced = time.Now()
			hasChanged = hasChanged || lacksFolder(l)
		}
		if !rule.look(hasChanged || hasWork()) || !nextLook(ctx) {
			return
		}
	}
}

// isCalled reports whether a command waits for the host.
func (s Store) isCalled(l seats.Layout) bool {
	isPaused := func(seat seats.Seat) bool { return isHeld(s.file(pauseLock(seat))) }
	return isHeld(s.file(wakeLock)) || slices.ContainsFunc(l.Active(), isPaused)
}

func hasUnsettled(l seats.Layout, all []*worker) bool {
	return slices.ContainsFunc(l.Active(), func(seat seats.Seat) bool {
		n := all[seat.Number-1].node.Load()
		return n == nil || !n.IsSettled()
	})
}

func lacksFolder(l seats.Layout) bool {
	return slices.ContainsFunc(l.Folders, func(f seats.Folder) bool { return GlanceAt(l, f) != nil })
}

// homeLayout returns the home's copy of the layout, which is empty if it cannot be read. It touches no folder.
func (s Store) homeLayout() seats.Layout {
	own, _ := seats.ReadFile(seats.HomeDir(s.Home))
	return own.Layout
}

// newsName is written whenever a seat gets a request, an opinion on one, or a new charter.
const newsName = "news"

func (s Store) noteNews() { s.mark(newsName, time.Now()) }

// mark notes when something has happened, in the form of a stamp.
func (s Store) mark(name string, at time.Time) {
	_ = linkguard.WriteFile(s.file(name), strconv.AppendInt(nil, at.UnixNano(), 10), 0o600) // without it, a check comes at another time
}

// marked returns 1970 if there is no such mark.
func (s Store) marked(name string) time.Time { return time.Unix(0, readStamp(s.file(name))) }

// NoteCheck records that a timer's check, which began at some time, has seen a vault and passed on its news.
// The name tells one check and vault from another. It does nothing for a vault of another network.
func (s Store) NoteCheck(name, network string, began time.Time) {
	if s.homeLayout().Network() == network {
		s.mark(checkMark(name), began)
	}
}

func checkMark(name string) string { return "checked-" + name }

// SparesCheck reports whether such a check should leave the store of a network asleep. It touches no folder.
//
// SPEC: The hourly check wakes a sleeping store once a day, and after a request to delete or a change of a vault's rules.
func (s Store) SparesCheck(name, network string) bool {
	if !isHeld(s.file(asleepLock)) || s.homeLayout().Network() != network {
		return false
	}
	checked := s.marked(checkMark(name))
	return time.Since(checked).Abs() < checkEvery && s.marked(newsName).Before(checked)
}

// LastEntry returns a time shortly before the newest entry, from any machine. It touches no folder.
func (s Store) LastEntry() time.Time {
	var newest int64
	for _, seat := range s.homeLayout().Active() {
		newest = max(newest, readStamp(s.stampFile(seat)))
	}
	return time.Unix(0, newest).Add(-sleepAfter) // the stamp may be that of the ledger's later flush
}
