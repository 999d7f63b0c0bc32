package statuscmd

import (
	"context"

	"holdfast/cmd/holdfast/announce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/internal/prose"
	"holdfast/vault/jobs"
)

// printUnmounted is the status of a vault whose disk a job keeps unmounted between its runs.
func printUnmounted(ctx context.Context, a *cli.App, by jobs.State, exitCode bool) error {
	h, err := cli.Home()
	if err != nil {
		return err
	}
	name, err := h.Find(a.VaultRef())
	if err != nil {
		return err
	}
	others, err := health.WithoutDisks(ctx, h, name, a.Clock())
	if err != nil {
		a.Warn("cannot check the off-site copies: %v", err)
	}
	all := jobs.OpenBook(h.Dir).Look(a.Clock())
	text := "the backups were not checked, because job " + by.Name + " has unmounted the disk with " + prose.Some(by.Unmounted) +
		"; mount it to see their status"
	if a.JSON {
		a.Warn("%s", text)
		warnDespite(a, others)
		for _, s := range all {
			a.Emit(announce.JobMessageOf(s))
		}
	} else {
		a.PrintSentence(text)
		for _, c := range others {
			a.Printf("ATTENTION: %s\n", c)
		}
		announce.PrintJobs(a, all)
	}
	if alarms := append(health.OfJobs(all), others...); exitCode && len(alarms) > 0 {
		return announce.Attention(alarms[0])
	}
	return nil
}
