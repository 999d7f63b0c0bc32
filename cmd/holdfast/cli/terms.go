package cli

import (
	"slices"
	"sync"
	"sync/atomic"

	"holdfast/cmd/holdfast/exit"
	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
)

// This file holds the one rule for the words of a person who has no network: without --verbose or --json, a command
// about the own store speaks of disks and data. The kind of stream does not matter.

// SetOwnStore says whether the command is about one person's store, with no other machine in it. Opening a vault sets
// it too. It also holds for the commands that run this one, since they report its error.
func (a *App) SetOwnStore(isOwn bool) {
	for app := a; app != nil; app = app.outer {
		app.ownStore.Store(isOwn)
	}
}

// HidesNetwork reports whether messages speak only of disks and data.
func (a *App) HidesNetwork() bool { return a.ownStore.Load() && !a.WantsDetails() }

// OmitsNetworkRows reports whether a report takes its short form, without the rows and columns about nodes. A pipe
// keeps them, since scripts may parse it.
func (a *App) OmitsNetworkRows() bool { return a.HidesNetwork() && Terminal(a.Out) }

// WantsDetails reports whether this command, or one that runs it, has --json or --verbose.
func (a *App) WantsDetails() bool {
	if a.JSON || a.Verbose > 0 {
		return true
	}
	return a.outer != nil && a.outer.WantsDetails()
}

// Terms chooses between the two wordings of a sentence for which no single one is true of a network and of disks.
func (a *App) Terms(network, disks string) string {
	if a.HidesNetwork() {
		return disks
	}
	return network
}

// sessionWarnings returns the functions that word and print the warnings of a session. Without the names of nodes and
// segments, many warnings read the same, so each of those is printed once.
func (a *App) sessionWarnings() (choose prose.Terms, warn func(string)) {
	var isPrinted sync.Map // by the wording for disks
	choose = func(network, disks string) string {
		if !a.HidesNetwork() {
			return network
		}
		isPrinted.LoadOrStore(disks, new(atomic.Bool))
		return disks
	}
	return choose, func(text string) {
		if printed, isTracked := isPrinted.Load(text); !isTracked || !printed.(*atomic.Bool).Swap(true) {
			a.Warn("%s", text)
		}
	}
}

// hintForDisks returns the hint of an error. The owner of a store is sent to his disks, where others wait for nodes.
func (a *App) hintForDisks(err error) remedy.Plan {
	plan := exit.PlanOf(err)
	at := slices.IndexFunc(plan, func(r remedy.Remedy) bool { return r.Kind == situation.NodesReturn || r.Kind == exit.AwaitQuorum })
	if at < 0 || !a.HidesNetwork() {
		return exit.Explain(err).Hint
	}
	plan[at] = remedy.Stepf("%v says what the disks need; then run the same command again", remedy.Command{"status"}).As(plan[at].Kind)
	return exit.NamingJob(err, plan)
}
