//go:build slow

package keptstore

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/powercut"
	"holdfast/offsite/remote"
)

// history is what a store has acknowledged of one version.
type history struct {
	version         remote.Version
	content         string
	locks           map[powercut.Step]time.Time // by the step of their acknowledgement
	stored          powercut.Step
	deleting, ended powercut.Step // zero if it stays
}

func (h *history) check(t *testing.T, s *Store, step powercut.Step) {
	got, err := contentOf(s, h.version)
	mayBeDeleted := h.deleting > 0 && step > h.deleting
	switch {
	case errors.Is(err, ErrNotFound) && step < h.stored, errors.Is(err, ErrNotFound) && mayBeDeleted:
		return
	case err != nil || got != h.content:
		t.Errorf("%v has %d of its %d bytes: %v", h.version, len(got), len(h.content), err)
		return
	case mayBeDeleted && step >= h.ended:
		t.Errorf("%v was deleted, and is back", h.version)
	}
	until, err := s.LockedUntil(t.Context(), h.version)
	must(t, err)
	isOwn := step < h.stored // otherwise a lost row would pass, with its lock of 400 days
	for acknowledged, lock := range h.locks {
		isOwn = isOwn || until.Equal(lock)
		if step >= acknowledged && until.Before(lock) {
			t.Errorf("%v was locked until %v, and is locked until %v", h.version, lock, until)
		}
	}
	if !isOwn {
		t.Errorf("%v has a lock until %v that no request has set", h.version, until)
	}
}

func TestPowerCutKeepsVersionsAndLocks(t *testing.T) {
	disk, clock := powercut.New(t), newClock()
	s := newStore(t, filepath.Join(disk.Dir, "for", "friends"), clock)
	created := disk.Now()
	put := func(name, content string, until time.Time) *history {
		v, err := s.Put(upload(name, content, until))
		must(t, err)
		return &history{version: v, content: content, stored: disk.Now(), locks: map[powercut.Step]time.Time{disk.Now(): until}}
	}
	first := put(shardName(1), strings.Repeat("first", 300), clock.Now().Add(day))
	again := put(shardName(1), "a second version", clock.Now().Add(2*day))
	unlocked := put(shardName(2), "in a folder of its own", time.Time{})
	later := clock.Now().Add(30 * day)
	must(t, s.Lock(t.Context(), first.version, later))
	first.locks[disk.Now()] = later
	unlocked.deleting = disk.Now()
	must(t, s.Delete(t.Context(), unlocked.version))
	unlocked.ended = disk.Now()

	disk.EachCut(t, func(cut powercut.Cut) {
		s := New(s.dir, s.id, clock)
		if cut.Step < created {
			must(t, s.Create())
		}
		for _, h := range []*history{first, again, unlocked} {
			h.check(t, s, cut.Step)
		}
		_, err := s.Put(upload(shardName(3), "after the cut", time.Time{}))
		must(t, err)
	})
}
