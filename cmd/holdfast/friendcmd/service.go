package friendcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"

	"golang.org/x/sync/errgroup"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/concern"
	"holdfast/internal/remedy"
	"holdfast/internal/system/timer"
	"holdfast/internal/unitkind"
	"holdfast/internal/visible"
	"holdfast/offsite/friend"
)

func startCommand() remedy.Command { return unitkind.Keep.Facts().Install }

// service returns the one service of a home. All its files are in the home, so it starts without the disks.
func (k *keeping) service() (timer.Service, error) {
	s, err := unattended.ServiceOfHome(unitkind.Keep, k.home.Dir, os.Geteuid() != 0, "offsite", "keep", "--serve")
	s.Env, s.Final = append(s.Env, unattended.ShellEnv(true)...), []int{exit.Usage.Code}
	return s, err
}

// runService serves in the foreground. Ready, if not nil, is called once it listens.
func (k *keeping) runService(ctx context.Context, ready func(context.Context) error) error {
	defer cli.CollectSooner()()
	if _, runs := k.home.Service(); runs && ready != nil {
		return friend.ErrRunning
	}
	group, ctx := errgroup.WithContext(ctx)
	waiting, stop := context.WithCancel(ctx)
	defer stop()
	group.Go(func() error {
		defer stop()
		return friend.Service{Home: k.home, Log: visible.NewLog(k.Err, k.JSON, slog.LevelInfo), Routes: k.alarmRoutes}.Run(ctx)
	})
	if ready != nil {
		group.Go(func() error {
			err := k.awaitListening(waiting)
			if err == nil {
				err = ready(waiting)
			}
			if waiting.Err() != nil { // the service says why
				return nil
			}
			return err
		})
	}
	return group.Wait()
}

// ensureService installs the service unless one runs.
func (k *keeping) ensureService(ctx context.Context) error {
	if _, runs := k.home.Service(); runs {
		return k.awaitListening(ctx)
	}
	if k.noService {
		return nil
	}
	return k.install(ctx)
}

func (k *keeping) install(ctx context.Context) error {
	own, err := k.service()
	if err != nil {
		return err
	}
	planned, err := unattended.PlanService(own)
	if err != nil {
		return err
	}
	f := unattended.Flags{User: own.User, Scheduler: timer.UsualForService(ctx, own.User)}
	if f.Scheduler == timer.Cron && len(unattended.SchedulersWith(ctx, own)) == 0 { // without cron, its script runs all the same
		if err := f.Scheduler.StopService(ctx, own); err != nil {
			return err
		}
	}
	lasting, err := f.InstallService(ctx, k.App, planned, unattended.Steps{
		Stop:     func(ctx context.Context, from timer.Scheduler) error { return k.halt(ctx, from.StopService(ctx, own)) },
		Rehearse: func(context.Context) error { return nil }, // with it, a service that runs is started again
		Ready:    k.awaitListening,
		Refused: func(err error) error {
			return exit.WithRemedy(fmt.Errorf("the service is not installed: %w", err), exit.Failed,
				remedy.Stepf("fix the cause and run the same command again; or add --no-service, and keep %v running yourself", remedy.Command{"offsite", "keep", "--serve"}))
		},
	})
	switch {
	case err != nil || !lasting:
	case f.Scheduler == timer.Cron && timer.CronIsOff(ctx):
		k.WarnAs(messages.WarnNeedsLogin, "cron does not run, so the service will not start after a reboot; then run: %v", startCommand())
	default:
		k.Say("the service %s runs, and starts with the machine", own.Name)
	}
	return err
}

// awaitListening waits until the service has taken up the present settings.
func (k *keeping) awaitListening(ctx context.Context) error {
	settings, err := k.home.Load()
	if err != nil {
		return err
	}
	var r friend.Report
	answers := unattended.AwaitService(ctx, func() bool {
		r, _ = k.home.Service()
		return r.Starts >= settings.Starts && (r.Listens || r.Failure != "")
	})
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case !answers:
		own, _ := k.service() // it only names the log
		return exit.WithHint(errors.New("the service does not start"), exit.Failed,
			timer.UsualForService(ctx, own.User).ServiceLog(own)+"; fix the cause and run the same command again")
	case !r.Listens:
		return exit.WithHint(fmt.Errorf("the service cannot listen: %s", r.Failure), exit.Failed, "run the same command with another --listen PORT")
	}
	return nil
}

// halt ends a service that its scheduler has left running, or that was started by hand.
func (k *keeping) halt(ctx context.Context, failed error) error {
	if _, runs := k.home.Service(); failed != nil || !runs {
		return failed
	}
	if err := k.home.Change(func(s *friend.Settings) error {
		s.Stops++
		return nil
	}); err != nil {
		return err
	}
	if unattended.AwaitService(ctx, func() bool { _, runs := k.home.Service(); return !runs }) {
		return nil
	}
	return exit.WithHint(errors.New("the service still runs"), exit.Failed, "a disk of a kept copy may hang; check it, and run the command again")
}

// serviceMessage is printed by offsite keep when it shows the copies, and after --start and --stop.
type serviceMessage struct {
	Runs      bool              `json:"runs"`                // the service runs now
	Addresses []string          `json:"addresses,omitempty"` // at which owners reach it
	Concerns  []concern.Concern `json:"concerns,omitempty"`  // of the service and all copies; only when they are shown
}

func (serviceMessage) MessageType() string { return "keep_service" }

func (k *keeping) start(ctx context.Context) error {
	if settings, err := k.home.Load(); err != nil || settings.Offered == 0 {
		return cmp.Or(err, friend.ErrUnused)
	}
	if err := k.home.Change(func(s *friend.Settings) error {
		s.Starts++
		return nil
	}); err != nil {
		return err
	}
	start := k.install
	if k.noService {
		start = k.ensureService
	}
	if err := start(ctx); err != nil {
		return err
	}
	k.warnIfStopped()
	k.emitService()
	return nil
}

func (k *keeping) stop(ctx context.Context) error {
	own, err := k.service()
	if err != nil {
		return err
	}
	for _, scheduler := range unattended.SchedulersWith(ctx, own) {
		err = errors.Join(err, scheduler.RemoveService(ctx, own))
	}
	if err := k.halt(ctx, err); err != nil {
		return err
	}
	unattended.RemoveProgramCopy(own)
	k.emitService()
	k.Say("the service is stopped and removed; kept copies stay, and get no backups until: %v", startCommand())
	return nil
}

func (k *keeping) emitService() {
	r, runs := k.home.Service()
	k.Record(serviceMessage{Runs: runs, Addresses: textsOf(r.Endpoints)})
}

func (k *keeping) warnIfStopped() {
	if _, runs := k.home.Service(); runs {
		return
	}
	if k.noService {
		k.Say("nothing answers the owner until you run: %v", remedy.Command{"offsite", "keep", "--serve"})
	} else {
		k.WarnAs(messages.WarnNotRunning, "the service does not run; to start it: %v", startCommand())
	}
}
