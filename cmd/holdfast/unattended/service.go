package unattended

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/timer"
	"holdfast/internal/unitkind"
	"holdfast/node/nodehost"
)

// serviceWait is how long a service may take to answer, or to stop.
const serviceWait = 2 * time.Minute

// Service is a service as it will be installed.
type Service struct {
	timer.Service
	source string // this program, if the service needs a copy of it
}

// ChooseForService is Choose for a service.
func (f *Flags) ChooseForService(ctx context.Context) error {
	if f.Scheduler == "" {
		f.Scheduler = timer.UsualForService(ctx, f.User)
	}
	return f.Choose(ctx)
}

// PlanService lets a service run a copy of a program that may be gone after a reboot.
func PlanService(s timer.Service) (Service, error) {
	planned := Service{Service: s}
	if !nodehost.IsTemporary(s.Args[0]) {
		return planned, nil
	}
	if s.Account != "" { // it could not read root's copy
		return planned, exit.WithHint(fmt.Errorf("%s is in a temporary folder, and may be gone after a reboot", s.Args[0]), exit.Usage,
			"copy the program to /usr/local/bin, and run the command from there")
	}
	planned.source, planned.Args = s.Args[0], slices.Concat([]string{programCopy(s)}, s.Args[1:])
	return planned, nil
}

// PrintService prints what InstallService writes.
func (f Flags) PrintService(a *cli.App, s Service) error {
	shown := withoutSecrets(timer.Timer{Args: s.Args, Env: s.Env})
	s.Args, s.Env = shown.Args, shown.Env
	files, err := f.Scheduler.ServiceFiles(s.Service)
	if err == nil {
		err = f.PrintFiles(a, s.Name, files)
	}
	if err == nil && s.source != "" {
		a.WarnAs(messages.WarnTemporaryProgram, "%s is in a temporary folder, so the service would run a copy of it", s.source)
	}
	return err
}

// SchedulersWith returns the schedulers in which a service is installed.
func SchedulersWith(ctx context.Context, s timer.Service) (all []timer.Scheduler) {
	for _, scheduler := range timer.Schedulers() {
		if scheduler.HasService(ctx, s) {
			all = append(all, scheduler)
		}
	}
	return all
}

// AwaitService asks until done is true, ctx ends, or a service should long have started or stopped. It returns the last answer.
func AwaitService(ctx context.Context, done func() bool) bool {
	tick, end := time.NewTicker(100*time.Millisecond), time.Now().Add(serviceWait)
	defer tick.Stop()
	for !done() {
		select {
		case <-ctx.Done():
			return false
		case now := <-tick.C:
			if now.After(end) {
				return false
			}
		}
	}
	return true
}

// RemoveProgramCopy removes the program that a service has run in place of a temporary one.
func RemoveProgramCopy(s timer.Service) {
	if own := programCopy(s); own != s.Args[0] {
		_ = linkguard.Remove(own) // there is usually none
	}
}

func programCopy(s timer.Service) string {
	return filepath.Join(s.Dir, filepath.Base(s.Args[0]))
}

// ServiceOfHome returns the one service of a kind that this machine's home has. It starts without any other disk.
func ServiceOfHome(kind unitkind.Kind, folder string, ofUser bool, args ...string) (timer.Service, error) {
	program, err := Program()
	if err != nil {
		return timer.Service{}, err
	}
	h, err := cli.Home()
	s := kind.Service(folder, folder, ofUser)
	s.Args, s.Env = append([]string{program}, args...), HomeEnv(h)
	return s, err
}
