package jobrun

import (
	"context"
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

// Check is one look of a timer at a vault, which may be in this machine's store.
type Check struct {
	runner        Runner
	began         time.Time
	name, network string // empty if the vault is unknown
}

// BeginCheck is for the timer of a name. It touches no disk of the store.
func (r Runner) BeginCheck(timer, vault string) Check {
	c := Check{runner: r, began: time.Now()}
	if name, err := r.Home.Find(vault); err == nil && r.Store.Home != "" {
		p, _ := r.Home.Load(name)    // a damaged profile is in no store
		first, _ := p.FirstCharter() // likewise
		c.name = timer + "-" + p.Vault.String()
		c.network = first.Network
	}
	return c
}

// SparesSleep reports whether the store sleeps, and need not wake for this look.
func (c Check) SparesSleep(ctx context.Context) bool {
	return c.name != "" && !c.runner.UsesStore(ctx) && c.runner.Store.SparesCheck(c.name, c.network)
}

// Done records that the vault was seen, and that its news were passed on.
func (c Check) Done() {
	if c.name != "" {
		c.runner.Store.NoteCheck(c.name, c.network, c.began)
	}
}
