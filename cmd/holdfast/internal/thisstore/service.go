package thisstore

import (
	"context"
	"crypto/sha256"
	"fmt"
	"path/filepath"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/cmd/holdfast/internal/unattended"
	"holdfast/internal/system/timer"
)

// Service returns the service that runs the nodes. All its files are in the home, so it starts without the disks.
func Service(ofUser bool) (timer.Service, error) {
	program, err := unattended.Program()
	if err != nil {
		return timer.Service{}, err
	}
	h, err := cli.Home()
	home := cli.Absolute(h.Dir)
	name := fmt.Sprintf("holdfast-store-%.4x", sha256.Sum256([]byte(home)))
	return timer.Service{
		Name: name, User: ofUser, Dir: filepath.Join(home, "services", name), What: "holdfast store",
		Args: []string{program, "store", "run"}, Env: unattended.HomeEnv(h), Data: home,
		Final: []int{exit.NoVault.Code, exit.Usage.Code},
	}, err
}

// InstallService has the nodes run from the machine's start on. It does not wait for them.
func InstallService(ctx context.Context, a *cli.App, f unattended.Flags) (lasting bool, err error) {
	own, err := Service(f.User)
	if err != nil {
		return false, err
	}
	planned, err := unattended.PlanService(own, "holdfast setup")
	if err != nil {
		return false, err
	}
	return f.InstallService(ctx, a, planned, unattended.Steps{
		Stop:    func(ctx context.Context, from timer.Scheduler) error { return from.StopService(ctx, own) },
		Ready:   func(context.Context) error { return nil },
		Refused: func(err error) error { return err },
	})
}
