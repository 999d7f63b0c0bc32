package thisstore

import (
	"context"

	"holdfast/app/jobrun"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/prose"
	"holdfast/vault/jobs"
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

// Runner returns as much of a runner as waiting for a vault, and a timer's look at it, need.
func Runner(a *cli.App) jobrun.Runner {
	h, _ := cli.Home() // without one there is no store, and the command says why
	store, _ := Of(a)  // likewise
	return jobrun.Runner{
		Home: h, Store: store, Options: a.Options(), Now: a.Clock, Program: a.Program, Output: a.Err,
		UsesStore: isInUse, ReleaseStore: Release, Events: func(e jobrun.Event) { Show(a, e) },
	}
}

// Show prints a runner's notices and warnings.
func Show(a *cli.App, event jobrun.Event) {
	switch e := event.(type) {
	case jobrun.Notice:
		a.Say("%s", e.Text)
	case jobrun.Warning:
		if e.Err == nil {
			a.WarnAs(e.Kind, "%s", e.Text)
		} else {
			a.WarnAs(e.Kind, "%s%v", prose.Mark(e.Text != "", e.Text+": "), e.Err)
		}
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
