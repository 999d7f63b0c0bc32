package thisstore

import (
	"context"
	"os"
	"slices"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/system/timer"
	"holdfast/internal/unitkind"
)

// Service returns the service that runs the nodes. All its files are in the home, so it starts without the disks.
func Service(ofUser bool) (timer.Service, error) {
	h, _ := cli.Home() // ServiceOfHome reports that
	s, err := unattended.ServiceOfHome(unitkind.Store, cli.Absolute(h.Dir), ofUser, "store", "run")
	s.Final = []int{exit.NoVault.Code, exit.Usage.Code}
	return s, err
}

// Installed is the store's service in one scheduler.
type Installed struct {
	timer.Service
	Scheduler timer.Scheduler
}

// FindService returns the store's service wherever it is installed, this user's first.
func FindService(ctx context.Context) (all []Installed) {
	for _, ofUser := range []bool{true, false} {
		s, err := Service(ofUser)
		if err != nil {
			return nil
		}
		for _, scheduler := range unattended.SchedulersWith(ctx, s) {
			if ofUser || scheduler.Scoped() {
				all = append(all, Installed{s, scheduler})
			}
		}
	}
	return all
}

// startLimit is how long a scheduler may take to answer.
const startLimit = 30 * time.Second

// startService leaves a system-wide service to root: for another user, the system would ask for a password.
func startService(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	return slices.ContainsFunc(FindService(ctx), func(s Installed) bool {
		return (s.User || os.Geteuid() == 0) && s.Scheduler.StartService(ctx, s.Service) == nil
	})
}

// InstallService has the nodes run from the machine's start on. It does not wait for them.
func InstallService(ctx context.Context, a *cli.App, f unattended.Flags) (lasting bool, err error) {
	own, err := Service(f.User)
	if err != nil {
		return false, err
	}
	planned, err := unattended.PlanService(own)
	if err != nil {
		return false, err
	}
	lasting, err = f.InstallService(ctx, a, planned, unattended.Steps{
		Stop:    func(ctx context.Context, from timer.Scheduler) error { return from.StopService(ctx, own) },
		Ready:   func(context.Context) error { return nil },
		Refused: func(err error) error { return err },
	})
	cronIsOff := f.Scheduler == timer.Cron && timer.CronIsOff(ctx)
	return lasting && !cronIsOff, err
}
