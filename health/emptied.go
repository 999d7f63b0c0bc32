package health

import (
	"context"
	"slices"
	"strings"

	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/jobs"
)

// This file holds the rule that an emptied path is one concern: its sudden loss stands for the empty source and the failed job.

// The parts of a job's error that say no more than the sudden loss of an emptied path.
const (
	SavedButEmptied  = "saved, but a source that held files before is empty; earlier snapshots have those files"
	KeepRulesSkipped = "its keep rules were skipped, so nothing was held or deleted"
)

// FirstStep stands between the cause of a job's failure and its hint.
const FirstStep = "; first: "

// OnlyEmptied reports whether a job's last run has failed for no other reason than an emptied path.
func OnlyEmptied(s jobs.State) bool {
	cause, _, _ := strings.Cut(s.Error, FirstStep)
	return s.Result() == jobs.Failed && strings.TrimSuffix(cause, "; "+KeepRulesSkipped) == SavedButEmptied
}

func (f *Facts) findEmptied(ctx context.Context, s *vault.Session) {
	losses, _ := backuprun.Losses(ctx, s) // without them each concern stands for itself
	for _, l := range losses {
		if l.Emptied {
			f.emptied = append(f.emptied, l.Newest)
		}
	}
}

func (f Facts) lossExplainsSource(src catalog.Source) bool {
	return slices.ContainsFunc(f.emptied, func(snap catalog.Snapshot) bool { return snap.ID() == src.ID })
}

// lossExplainsJob cannot see the tags on a device that may not read, which knows only its own losses.
func (f Facts) lossExplainsJob(s jobs.State) bool {
	return OnlyEmptied(s) && slices.ContainsFunc(f.emptied, func(snap catalog.Snapshot) bool {
		return !snap.Open || slices.Contains(snap.Info.Tags, "job:"+s.Name)
	})
}

// ExplainedJobs names the jobs whose failure has no alarm, because a sudden loss stands for it.
func (f Facts) ExplainedJobs() (names []string) {
	for _, s := range f.Jobs {
		if f.lossExplainsJob(s) {
			names = append(names, s.Name)
		}
	}
	return names
}
