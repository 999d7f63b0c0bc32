package timer

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// Unit is an installed timer or service, as its files describe it.
type Unit struct {
	Name      string
	Scheduler Scheduler
	User      bool   // it is this user's, not the machine's
	Dir       string // as in Timer and Service
	Service   bool

	Program string // that it starts
	Home    string // the value of HOLDFAST_HOME; empty if it sets none
}

// Units reads the timers and services whose names begin with that of a given timer. Services keep their scripts
// in the folders below services. It runs no tool, and leaves out what this user may not read.
func (s Scheduler) Units(prefix Timer, services string) (all []Unit) {
	for _, u := range s.candidates(prefix, services) {
		if !strings.HasPrefix(u.Name, prefix.Name) {
			continue
		}
		text, _ := os.ReadFile(u.commandFile()) // a file that cannot be read names no program
		if u.Program, u.Home = s.syntax().read(string(text)); u.Program != "" {
			all = append(all, u)
		}
	}
	return all
}

func (s Scheduler) candidates(place Timer, services string) (all []Unit) {
	in := Unit{Scheduler: s, User: place.User, Dir: place.Dir}
	folder, extension := filepath.Dir(in.commandFile()), filepath.Ext(in.commandFile())
	for _, name := range namesIn(folder, extension) {
		u := Unit{Name: name, Scheduler: s, User: place.User, Dir: place.Dir}
		if s.Scoped() && !u.hasTimes() {
			u.Service, u.Dir = true, filepath.Join(services, name)
		}
		all = append(all, u)
	}
	if !s.Scoped() {
		for _, name := range namesIn(services, "") {
			all = append(all, Unit{Name: name, Scheduler: s, User: place.User, Dir: filepath.Join(services, name), Service: true})
		}
	}
	return all
}

// hasTimes tells a timer from a service, in a scheduler that keeps both in one folder.
func (u Unit) hasTimes() bool {
	if u.Scheduler == Systemd {
		return exists(u.systemdFile())
	}
	text, _ := os.ReadFile(u.commandFile()) // Units leaves out a file that cannot be read
	return strings.Contains(string(text), launchdTimes)
}

func (u Unit) timer() Timer { return Timer{Name: u.Name, User: u.User, Dir: u.Dir} }

// commandFile returns the path of the file that has the command.
func (u Unit) commandFile() string {
	switch u.Scheduler {
	case Systemd:
		dir, _ := unitDir(u.User) // without it there is no such file
		return filepath.Join(dir, u.Name+".service")
	case Launchd:
		path, _, _ := launchdPlace(u.timer()) // likewise
		return path
	case Windows:
		return u.timer().ownFile(".cmd")
	default:
		return u.timer().ownFile(".sh")
	}
}

// systemdFile returns the path of the unit that systemd has to enable.
func (u Unit) systemdFile() string {
	if u.Service {
		return u.commandFile()
	}
	return strings.TrimSuffix(u.commandFile(), ".service") + ".timer"
}

func (u Unit) systemdTarget() string {
	if u.Service {
		return servicesTarget(u.User)
	}
	return timersTarget
}

// Repair makes a unit start a program, and turns it on. Its arguments, variables and times stay. A scheduler that
// makes up for missed runs may start a timer that was off at once. A service that runs is restarted only if its program
// changes and its scheduler is not systemd: the others would go on starting the old path. It can be repeated.
func (u Unit) Repair(ctx context.Context, program string) error {
	if strings.ContainsAny(program, "\r\n") {
		return fmt.Errorf("%w: the program's path has a line break", ErrInexpressible)
	}
	b, service := u.Scheduler.backend(), Service{Name: u.Name, User: u.User, Dir: u.Dir, Args: []string{program}}
	files, err := b.installed(ctx, u.timer())
	if u.Service {
		files, err = b.installedService(ctx, service)
	}
	if err != nil {
		return err
	}
	files[0].Text = u.Scheduler.syntax().withProgram(files[0].Text, program)
	switch {
	case u.Scheduler == Systemd:
		return u.repairInSystemd(ctx, files[0])
	case !u.Service:
		return installOrRestore(ctx, b, u.timer(), files)
	case program != u.Program:
		if err := b.stopService(ctx, service); err != nil {
			return err
		}
	}
	return SavedService{u.Scheduler, service, files}.Restore(ctx)
}

func (u Unit) repairInSystemd(ctx context.Context, command File) error {
	if err := write(0o755, command); err != nil {
		return err
	}
	if staysWithoutManager(ctx, u.User) {
		return enableOnDisk(u.systemdFile(), u.systemdTarget())
	}
	if err := systemctl(ctx, u.timer(), "daemon-reload"); err != nil {
		return err
	}
	if u.Service && u.startHasFailed(ctx) { // or it would wait for its next attempt
		_ = systemctl(ctx, u.timer(), "stop", u.Name+".service") // the start reports what is wrong
	}
	_ = systemctl(ctx, u.timer(), "reset-failed", u.Name+".service") // it fails for a unit that is not loaded
	return systemctl(ctx, u.timer(), "enable", "--now", filepath.Base(u.systemdFile()))
}
