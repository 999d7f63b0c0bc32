package statuscmd

import (
	"holdfast/cmd/holdfast/announce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/vault/jobs"
)

// printUnmounted is the status of a vault whose disk a job keeps unmounted between its runs. Only the jobs are known then.
func printUnmounted(a *cli.App, by jobs.State, exitCode bool) error {
	h, err := cli.Home()
	if err != nil {
		return err
	}
	all := jobs.OpenBook(h.Dir).Look(a.Clock())
	text := "the backups were not checked, because job " + by.Name + " has unmounted the disk with " + prose.Some(by.Unmounted) +
		"; mount it to see their status"
	if a.JSON {
		a.Warn("%s", text)
		for _, s := range all {
			a.Emit(announce.JobMessageOf(s))
		}
	} else {
		a.PrintSentence(text)
		announce.PrintJobs(a, all)
	}
	if exitCode {
		return announce.JobAttention(all)
	}
	return nil
}
