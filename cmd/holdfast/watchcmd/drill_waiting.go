package watchcmd

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/recovery/drill"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// This file holds what a scheduled drill does while its store is stopped or unmounted.
//
// SPEC: A scheduled drill waits for the job's next run.

// drillStopLimit is how long an interrupted drill may take to end.
const drillStopLimit = time.Minute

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

// RunWaitingDrill starts the drill that waits for a job of a vault, as its timer would. That drill decides whether
// it is due, and raises its own alarm.
func RunWaitingDrill(ctx context.Context, a *cli.App, job, vault string) error {
	h, err := cli.Home()
	if err != nil {
		return err
	}
	book := jobs.OpenBook(h.Dir)
	waiting, waits := book.WaitingDrill(vault)
	if !waits || a.Program == "" {
		return nil
	}
	if err := book.DropDrill(vault); err != nil { // its timer leaves it again, for as long as that is installed
		return err
	}
	c := exec.CommandContext(ctx, a.Program, waiting.Args...)
	c.Dir, c.Stdout, c.Stderr = waiting.Dir, a.Err, a.Err
	c.Env = append(os.Environ(), jobs.EnvJob+"="+job, cli.EnvHome+"="+cli.Absolute(h.Dir), local.EnvCache+"="+cli.Absolute(h.Cache))
	c.Cancel = func() error { return c.Process.Signal(os.Interrupt) } // so that it removes its scratch folder
	c.WaitDelay = drillStopLimit
	if err := c.Run(); err != nil {
		return fmt.Errorf("the scheduled drill has not passed: %w", err)
	}
	return nil
}
