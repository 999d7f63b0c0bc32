package jobrun

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"time"

	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// drillStopLimit is how long an interrupted drill may take to end.
const drillStopLimit = time.Minute

// runWaitingDrill starts the drill that waits for a job of a vault, as its timer would. That drill decides whether
// it is due, and raises its own alarm.
func (r Runner) runWaitingDrill(ctx context.Context, job, vault string) error {
	waiting, waits := r.Book.WaitingDrill(vault)
	if !waits || r.Program == "" {
		return nil
	}
	if err := r.Book.DropDrill(vault); err != nil { // its timer leaves it again, for as long as that is installed
		return err
	}
	c := exec.CommandContext(ctx, r.Program, waiting.Args...)
	c.Dir, c.Stdout, c.Stderr = waiting.Dir, r.Output, r.Output
	c.Env = append(os.Environ(), jobs.EnvJob+"="+job, local.EnvHome+"="+r.Home.Dir, local.EnvCache+"="+r.Home.Cache)
	c.Cancel = func() error { return c.Process.Signal(os.Interrupt) } // so that it removes its scratch folder
	c.WaitDelay = drillStopLimit
	if err := c.Run(); err != nil {
		return fmt.Errorf("the scheduled drill has not passed: %w", err)
	}
	return nil
}
