package jobrun

import (
	"errors"
	"slices"
	"time"

	"holdfast/health/situation"
	"holdfast/node/ownstore"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// This file holds when the store is left alone because a job has its disk unmounted.

// Rests reports whether what a timer only checks should wait, because a disk of a vault's store is meant to be away,
// or may be about to go.
func Rests(store ownstore.Store, vault string, now time.Time) bool {
	isInRun := slices.ContainsFunc(unmounters(store, now), func(s jobs.State) bool { return s.Open })
	if store.Rests() || isInRun {
		return usesStore(store, vault)
	}
	_, isAway := UnmountedBy(store, vault, now)
	return isAway
}

// UnmountedBy returns the job whose hooks have unmounted a disk of a vault's store, while that disk is away.
//
// SPEC: Between the runs of such a job, its absent disk raises no alarm.
func UnmountedBy(store ownstore.Store, vault string, now time.Time) (_ jobs.State, isAway bool) {
	for _, s := range unmounters(store, now) {
		_, absent := Look(store)
		if slices.ContainsFunc(s.Unmounted, func(path string) bool { return slices.Contains(absent, path) }) {
			return s, usesStore(store, vault)
		}
	}
	return jobs.State{}, false
}

func unmounters(store ownstore.Store, now time.Time) []jobs.State {
	return slices.DeleteFunc(jobs.OpenBook(store.Home).Look(now), func(s jobs.State) bool { return !s.ExcusesDisk() })
}

func usesStore(store ownstore.Store, vault string) bool {
	return len(situation.OfProfile(local.Home{Dir: store.Home}, vault).Folders) > 0
}

// Look returns the paths of the store's folders. One whose disk hangs or fails counts as present.
func Look(store ownstore.Store) (present, absent []string) {
	l, none := store.Layout()
	if none != nil {
		return nil, nil
	}
	for _, f := range l.Folders {
		if errors.Is(ownstore.GlanceAt(l, f), ownstore.ErrAbsent) {
			absent = append(absent, f.Path)
		} else {
			present = append(present, f.Path)
		}
	}
	return present, absent
}
