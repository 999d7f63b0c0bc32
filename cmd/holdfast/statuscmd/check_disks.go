package statuscmd

import (
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/check"
	"holdfast/vault/status"
)

// This file holds what check and whatif say to a person who has disks and no network.

// headlineFor is Headline in the words of the command's reader.
func headlineFor(a *cli.App, f status.Findings, st status.Status, ch ledger.Charter, standing poll.Standing) remedy.Remedy {
	store := a.Situation()
	hasNoOneToAsk := store.Alone && f.Verdict() == status.VerdictNoBackups
	if !a.OmitsNetworkRows() && !hasNoOneToAsk {
		return Headline(f, st, ch, standing, health.PlanFor)
	}
	next := func(step status.Step) remedy.Remedy { return remedy.Stepf("; next: %v", store.Plan(step)) }
	switch f.Verdict() {
	case status.VerdictSafe, status.VerdictEmpty, status.VerdictDeleted, status.VerdictWrong:
		return Headline(f, st, ch, standing, health.PlanFor)
	case status.VerdictReduced:
		return remedy.Stepf("%severy byte can be read, but some spare data is missing; %s%v", health.SafeLabel(st), health.Margin(st), next(st.NextForShards(ch, standing)))
	case status.VerdictUnknown:
		why := a.NewestFound(standing)
		if health.DoubtsBuckets(f) {
			why = health.WhyBucketsUnknown(f, st)
		}
		return remedy.Stepf("not known to be safe: %s%v", why, next(st.NextForDoubt(f, standing)))
	case status.VerdictNoBackups:
		facts := health.Facts{Charter: ch, Standing: standing, Status: st, Store: store}
		return remedy.Stepf("not safe: %s%v", facts.RefusesBackups(), next(st.NextForBackups(standing)))
	case status.VerdictLost:
		return remedy.Stepf("not safe: some data cannot be read now%s%v", prose.Mark(len(st.Rescue.From) > 0, "; "+health.InCopy(st)), next(st.NextForShards(ch, standing)))
	case status.VerdictDoubtful:
		return remedy.Stepf("not safe: it is in doubt whether all data can be read; next: %v", remedy.Command{"check", "--read-data"})
	}
	return remedy.Stepf("not safe: %s can be read, but too much spare data is missing%s%v",
		everyByte(st), prose.Mark(!f.Accepts, ", and no backup is possible"), next(st.NextForShards(ch, standing)))
}

// printEffort stands for the counts of segments, shards and chunks.
func printEffort(a *cli.App, h check.Health, took time.Duration) {
	if h.Missing > 0 {
		a.Printf("the place of %s of files is not known\n", prose.Plural(int(h.Missing), "part"))
	}
	a.Printf("%s read; took %s\n", prose.FormatSize(h.Read), prose.FormatSpan(took))
}

// printTroubledDisks names the folders that lack some of their data, behind a label.
func printTroubledDisks(a *cli.App, label string, st status.Status) {
	var names []string
	for _, h := range st.Holders {
		if health.Trouble(h) != "" {
			names = append(names, h.Name)
		}
	}
	if len(names) > 0 {
		a.PrintSentence(label + " " + foldersOf(a.Situation(), names...))
	}
}

// foldersOf names the folders of some seats. Only the store's own machine knows them.
func foldersOf(store situation.Store, seats ...string) string {
	if paths := store.Holding(seats...).Paths(); len(paths) > 0 {
		return prose.Some(paths)
	}
	return "a disk of the store"
}
