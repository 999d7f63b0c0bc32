package unattended

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/timer"
	"holdfast/internal/unitkind"
)

// Steps are what an installation needs to know of a service's command. Their errors name the next step.
type Steps struct {
	// Stop stops the service in a scheduler, and waits until its command has ended.
	Stop func(context.Context, timer.Scheduler) error
	// Rehearse tries the new command while no service runs. Without it, a service that does not change keeps running.
	Rehearse func(context.Context) error
	// Ready waits until the command works.
	Ready func(context.Context) error
	// Refused words the failure of the scheduler.
	Refused func(error) error
}

// InstallService installs and starts a service, and waits until it works. It can be repeated. Lasting says that the
// service starts after a reboot without a login; if not, a warning has said what to do.
//
// SPEC: An earlier service stays installed until the new one works, and is started again if that fails.
func (f Flags) InstallService(ctx context.Context, a *cli.App, s Service, steps Steps) (lasting bool, err error) {
	if _, err := f.Scheduler.ServiceFiles(s.Service); err != nil {
		return false, steps.Refused(err)
	}
	r := replacement{a: a, with: f.Scheduler, service: s, steps: steps}
	for _, scheduler := range SchedulersWith(ctx, s.Service) {
		r.earlier = append(r.earlier, scheduler.SaveService(ctx, s.Service))
	}
	if err := r.run(ctx); err != nil {
		r.undo(context.WithoutCancel(ctx))
		return false, err
	}
	for _, old := range r.earlier {
		if old.Scheduler == f.Scheduler {
			continue
		}
		if err := old.Scheduler.RemoveService(ctx, s.Service); err != nil {
			a.Warn("the same service is still installed in %s: %v", old.Scheduler, err)
		}
	}
	return r.lasting, nil
}

// replacement is one installation, and how far it has come.
type replacement struct {
	a       *cli.App
	with    timer.Scheduler
	service Service
	steps   Steps
	earlier []timer.SavedService

	stopped, installed, lasting bool
	oldProgram                  []byte // the copy that was replaced
}

func (r *replacement) run(ctx context.Context) error {
	program, err := r.service.newProgram()
	if err != nil {
		return r.steps.Refused(err)
	}
	differs := func(old timer.SavedService) bool { return !old.Is(r.with, r.service.Service) }
	if r.stopped = r.steps.Rehearse != nil || program != nil || slices.ContainsFunc(r.earlier, differs); r.stopped {
		for _, old := range r.earlier {
			if err := r.steps.Stop(ctx, old.Scheduler); err != nil {
				return err
			}
		}
	}
	if r.steps.Rehearse != nil {
		if err := r.steps.Rehearse(ctx); err != nil {
			return err
		}
	}
	if err := r.install(ctx, program); err != nil {
		return r.steps.Refused(err)
	}
	return r.steps.Ready(ctx)
}

func (r *replacement) install(ctx context.Context, program []byte) error {
	s := r.service
	if program != nil {
		r.oldProgram, _ = os.ReadFile(s.Args[0]) // there is none at first
		if err := s.writeProgram(program); err != nil {
			return err
		}
	}
	if s.source != "" {
		r.a.WarnAs(messages.WarnTemporaryProgram, "%s is in a temporary folder, so the service runs a copy of it; to upgrade, run %s with the new program",
			s.source, unitkind.Of(s.Name).Facts().Install.String())
	}
	r.installed = true
	err := r.with.InstallService(ctx, s.Service)
	if r.lasting = err == nil; errors.Is(err, timer.ErrNotLasting) {
		r.a.Warn("%v", err)
		return nil
	}
	return err
}

// undo brings the earlier service back. A first one stays, so that its log shows the cause and a late start still counts.
func (r *replacement) undo(ctx context.Context) {
	if len(r.earlier) == 0 || !r.stopped {
		return
	}
	var err error
	if r.installed {
		_ = r.steps.Stop(ctx, r.with) // it may never have started
		if !slices.ContainsFunc(r.earlier, func(old timer.SavedService) bool { return old.Scheduler == r.with }) {
			err = r.with.RemoveService(ctx, r.service.Service)
		}
	}
	if r.oldProgram != nil {
		err = errors.Join(err, r.service.writeProgram(r.oldProgram))
	}
	for _, old := range r.earlier {
		err = errors.Join(err, old.Restore(ctx))
	}
	if err != nil {
		r.a.WarnAs(messages.WarnNotRunning, "the earlier service could not be started again, so nothing runs until this command succeeds: %v", err)
		return
	}
	r.a.Warn("the earlier service stays installed, and has been started again")
}

// newProgram returns the program if the service needs a copy and has no equal one.
func (s Service) newProgram() ([]byte, error) {
	if s.source == "" {
		return nil, nil
	}
	program, err := os.ReadFile(s.source)
	if old, _ := os.ReadFile(s.Args[0]); err != nil || bytes.Equal(old, program) {
		return nil, err
	}
	return program, nil
}

func (s Service) writeProgram(program []byte) error {
	if err := atomicfile.MkdirAll(filepath.Dir(s.Args[0]), 0o700); err != nil {
		return err
	}
	return atomicfile.WriteFile(s.Args[0], program, 0o700)
}
