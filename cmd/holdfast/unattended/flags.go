package unattended

import (
	"context"
	"os"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/system/timer"
)

// NetworkWait is how long a timer's command waits for the network, unless the installation says otherwise.
const NetworkWait = 10 * time.Minute

const waitFlag = "wait-for-network"

// Flags are the flags of every command that installs a timer.
type Flags struct {
	Scheduler timer.Scheduler // empty until Choose
	User, Dry bool
	Wait      time.Duration
	Lingers   bool // the caller turns lingering on, so no warning asks for it
}

// Add adds the flags to a command. Schedulers lists the values of --scheduler for its help.
func (f *Flags) Add(fl *pflag.FlagSet, schedulers string) {
	f.AddForService(fl, schedulers)
	cli.SpanFlag(fl, &f.Wait, waitFlag, NetworkWait, "how long each scheduled run waits for the vault's machines to answer; 0s for not at all")
}

// AddForService adds those of the flags that a service has too.
func (f *Flags) AddForService(fl *pflag.FlagSet, schedulers string) {
	fl.StringVar((*string)(&f.Scheduler), "scheduler", "", schedulers+" (default: this machine's)")
	fl.BoolVar(&f.User, "user", os.Geteuid() != 0, "install for this user instead of system-wide")
	fl.BoolVarP(&f.Dry, "dry-run", "n", false, "only print what would be written")
}

// Schedulers is the usual argument of Add.
const Schedulers = "systemd, cron, launchd or windows"

// Choose checks the scheduler, or finds this machine's.
func (f *Flags) Choose(ctx context.Context) error {
	if f.Scheduler == "" {
		f.Scheduler = timer.Usual(ctx, f.User)
	}
	if !f.Scheduler.Valid() {
		return exit.BadValuef("scheduler", "%q is not %s", string(f.Scheduler), Schedulers)
	}
	return nil
}

// UserFlag adds the flag of a command that removes a timer.
func UserFlag(c *cobra.Command, user *bool) {
	c.Flags().BoolVar(user, "user", os.Geteuid() != 0, "remove this user's timer instead of the system-wide one")
}

// WaitFlag adds the flag by which a timer's command waits.
func WaitFlag(c *cobra.Command, wait *time.Duration) {
	cli.SpanFlag(c.Flags(), wait, waitFlag, 0, "first wait up to this long for the vault's machines to answer, such as 10m; timers set it")
	c.Flags().Lookup(waitFlag).DefValue = "" // or help shows 0s
}

// WaitArgs returns that flag for a timer's command line.
func WaitArgs(wait time.Duration) []string {
	if wait <= 0 {
		return nil
	}
	return []string{"--" + waitFlag, wait.String()}
}
