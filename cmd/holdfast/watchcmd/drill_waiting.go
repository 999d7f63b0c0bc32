package watchcmd

import (
	"os"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/recovery/drill"
	"holdfast/vault/jobs"
)

// This file holds what a scheduled drill does while its store is stopped or unmounted.
//
// SPEC: A scheduled drill waits for the job's next run.

// mustWait is false inside a job, which has the disk.
func mustWait(a *cli.App, d drill.Drill) bool {
	return d.Every > 0 && os.Getenv(jobs.EnvJob) == "" && thisstore.Rests(a, d.Profile.Name)
}

func postponeDrill(a *cli.App, d drill.Drill, f drillFlags) error {
	a.Record(notDueMessage{})
	by, isAway := thisstore.UnmountedBy(a, d.Profile.Name)
	if !isAway {
		a.Say("the store was stopped, so a scheduled drill waits until it runs again, for a day at most")
		return nil
	}
	a.Say("job %s has unmounted the store's disk, so a scheduled drill waits for its next run", by.Name)
	return jobs.OpenBook(d.Home.Dir).LeaveDrill(d.Profile.Vault.String(), jobs.Drill{Args: drillArgs(a, d, f), Dir: cli.Absolute(".")})
}
