package unattended

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"

	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/system/timer"
)

// Check returns the error of a timer that the scheduler cannot express. It changes nothing.
func (f Flags) Check(t timer.Timer) error {
	t, err := resolved(t)
	if err == nil {
		_, err = f.Scheduler.Files(t)
	}
	return refused(t, err)
}

func refused(t timer.Timer, err error) error {
	if !errors.Is(err, timer.ErrInexpressible) {
		return err
	}
	hint := "correct that and run the same command again"
	if t.At != nil {
		hint = "choose fewer or evenly spaced times; or start the job by other means, and install it with --scheduler none"
	}
	return exit.WithHint(fmt.Errorf("%s: %w", t.Name, err), exit.Config, hint)
}

// Install installs a timer whose arguments are those of this program.
func (f Flags) Install(ctx context.Context, t timer.Timer) error {
	t, err := resolved(t)
	if err != nil {
		return err
	}
	if err := f.Scheduler.Install(ctx, t); err != nil {
		hint := "fix the cause and run the same command again"
		if f.Scheduler == timer.Systemd && runtime.GOOS == "linux" {
			hint += ", or add --scheduler cron"
		}
		return exit.WithHint(fmt.Errorf("%s is not installed: %w", t.Name, err), exit.Failed, hint)
	}
	return nil
}

// Retime gives an installed timer other times.
func (f Flags) Retime(ctx context.Context, t timer.Timer) error {
	t, err := resolved(t)
	if err == nil {
		err = f.Scheduler.Retime(ctx, t)
	}
	return refused(t, err)
}

// Replace is Install, and then removes the timer from the other schedulers. It needs a timer from Named.
func (f Flags) Replace(ctx context.Context, t timer.Timer) error {
	if err := f.Install(ctx, t); err != nil {
		return err
	}
	return remove(ctx, t, f.Scheduler)
}

// Remove removes a timer from every scheduler that has it.
func Remove(ctx context.Context, t timer.Timer) error { return remove(ctx, t, "") }

func remove(ctx context.Context, t timer.Timer, except timer.Scheduler) (err error) {
	for _, s := range timer.Schedulers() {
		if s != except && s.Has(ctx, t) {
			err = errors.Join(err, s.Remove(ctx, t))
		}
	}
	if err != nil {
		return exit.WithHint(fmt.Errorf("remove %s: %w", t.Name, err), exit.Failed, "fix the cause and run the same command again")
	}
	return nil
}

// IsInstalled reports whether any scheduler has a timer from Named.
func IsInstalled(ctx context.Context, t timer.Timer) bool {
	return slices.ContainsFunc(timer.Schedulers(), func(s timer.Scheduler) bool { return s.Has(ctx, t) })
}

// Installed is a timer that Find has found.
type Installed struct {
	Name      string
	Scheduler timer.Scheduler
}

// Find lists the timers of all schedulers whose names begin with a prefix.
func Find(ctx context.Context, prefix string, user bool) (all []Installed, _ error) {
	t, err := Named(prefix, user)
	if err != nil {
		return nil, err
	}
	for _, s := range timer.Schedulers() {
		for _, name := range s.Find(ctx, t) {
			all = append(all, Installed{name, s})
		}
	}
	return all, nil
}
