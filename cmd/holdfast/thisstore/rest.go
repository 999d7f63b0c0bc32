package thisstore

import (
	"context"
	"time"

	"holdfast/app/jobrun"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/unattended"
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

// Rests is jobrun.Rests for this machine's store.
func Rests(a *cli.App, vault string) bool {
	store, homeless := Of(a)
	return homeless == nil && jobrun.Rests(store, vault, a.Clock())
}

// UnmountedBy is jobrun.UnmountedBy for this machine's store.
func UnmountedBy(a *cli.App, vault string) (_ jobs.State, isAway bool) {
	store, homeless := Of(a)
	if homeless != nil {
		return jobs.State{}, false
	}
	return jobrun.UnmountedBy(store, vault, a.Clock())
}
