package thisstore

import (
	"context"
	"errors"
	"slices"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/health/situation"
	"holdfast/node/ownstore"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// This file holds when the store is left alone: after a stop, while a job has its disk unmounted, and while it sleeps.

// Stop stops the store, and first the off-site runs that read from it. This command's own use of it ends.
func Stop(ctx context.Context, a *cli.App) error {
	store, err := Of(a)
	if err != nil {
		return err
	}
	Release(ctx)
	if _, err := unattended.StopOffsite(ctx, a, unattended.ShortRun); err != nil {
		return err
	}
	return store.Stop(ctx)
}

// Rests reports whether what a timer only checks should wait, because a disk of a vault's store is meant to be away,
// or may be about to go.
func Rests(a *cli.App, vault string) bool {
	store, homeless := Of(a)
	if homeless != nil {
		return false
	}
	isInRun := slices.ContainsFunc(unmounters(store, a), func(s jobs.State) bool { return s.Open })
	if store.Rests() || isInRun {
		return usesStore(store, vault)
	}
	_, isAway := UnmountedBy(a, vault)
	return isAway
}

// UnmountedBy returns the job whose hooks have unmounted a disk of a vault's store, while that disk is away.
//
// SPEC: Between the runs of such a job, its absent disk raises no alarm.
func UnmountedBy(a *cli.App, vault string) (_ jobs.State, isAway bool) {
	store, homeless := Of(a)
	if homeless != nil {
		return jobs.State{}, false
	}
	for _, s := range unmounters(store, a) {
		_, absent := Look(a)
		if slices.ContainsFunc(s.Unmounted, func(path string) bool { return slices.Contains(absent, path) }) {
			return s, usesStore(store, vault)
		}
	}
	return jobs.State{}, false
}

func unmounters(store ownstore.Store, a *cli.App) []jobs.State {
	return slices.DeleteFunc(jobs.OpenBook(store.Home).Look(a.Clock()), func(s jobs.State) bool { return !s.ExcusesDisk() })
}

func usesStore(store ownstore.Store, vault string) bool {
	return len(situation.OfProfile(local.Home{Dir: store.Home}, vault).Folders) > 0
}

// Look returns the paths of the store's folders. One whose disk hangs or fails counts as present.
func Look(a *cli.App) (present, absent []string) {
	store, homeless := Of(a)
	l, none := store.Layout()
	if homeless != nil || none != nil {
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
	a     *cli.App
	vault string
	began time.Time

	store         ownstore.Store
	name, network string // empty if the vault is unknown
}

// BeginCheck is for the timer of a name. It touches no disk of the store.
func BeginCheck(a *cli.App, timer, vault string) Check {
	store, homeless := Of(a)
	c, h := Check{a: a, vault: vault, began: time.Now(), store: store}, local.Home{Dir: store.Home}
	name, unknown := h.Find(vault)
	if homeless == nil && unknown == nil {
		p, _ := h.Load(name)         // a damaged profile is in no store
		first, _ := p.FirstCharter() // likewise
		c.name, c.network = timer+"-"+p.Vault.String(), first.Network
	}
	return c
}

// SparesSleep reports whether the store sleeps, and need not wake for this look.
func (c Check) SparesSleep(ctx context.Context) bool {
	return c.name != "" && !isInUse(ctx) && c.store.SparesCheck(c.name, c.network)
}

// CanWait reports whether the look should be left out.
func (c Check) CanWait(ctx context.Context) bool { return c.SparesSleep(ctx) || Rests(c.a, c.vault) }

// Done records that the vault was seen, and that its news were passed on.
func (c Check) Done() {
	if c.name != "" {
		c.store.NoteCheck(c.name, c.network, c.began)
	}
}

// LastEntry is ownstore.Store.LastEntry for this machine's store.
func LastEntry(a *cli.App) time.Time {
	store, _ := Of(a) // without a home there is no entry
	return store.LastEntry()
}
