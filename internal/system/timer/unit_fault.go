package timer

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// Fault is a reason why an installed unit cannot start its command.
type Fault string

// The faults.
const (
	ProgramGone   Fault = "program_gone"
	ProgramBarred Fault = "program_barred" // it is there, and may not be executed
	Unlisted      Fault = "unlisted"       // its scheduler has lost it, and only its script is left
	TurnedOff     Fault = "turned_off"     // it is stopped, disabled or not loaded
	StartFailed   Fault = "start_failed"   // the last attempt did not get as far as the program
	NoCron        Fault = "no_cron"
	NoLingering   Fault = "no_lingering" // it runs only while its user is logged in
)

// Faults asks the scheduler, and returns what is known against a unit. One that Repair mends comes first.
// A service that was only stopped has no fault.
func (u Unit) Faults(ctx context.Context) (all []Fault) {
	own, ofScheduler := u.schedulerFaults(ctx)
	if ctx.Err() != nil { // the tools were cut off
		own, ofScheduler = "", ""
	}
	if _, err := exec.LookPath(u.Program); errors.Is(err, fs.ErrNotExist) || errors.Is(err, exec.ErrNotFound) {
		own = ProgramGone
	} else if err != nil {
		own = ProgramBarred
	}
	for _, f := range []Fault{own, ofScheduler} {
		if f != "" {
			all = append(all, f)
		}
	}
	return all
}

// IsTurnedOff reports whether a unit has that fault, even if its program is gone too.
func (u Unit) IsTurnedOff(ctx context.Context) bool {
	own, _ := u.schedulerFaults(ctx)
	return own == TurnedOff
}

func (u Unit) schedulerFaults(ctx context.Context) (own, ofScheduler Fault) {
	switch u.Scheduler {
	case Systemd:
		if on, known := u.lingering(ctx); known && !on {
			ofScheduler = NoLingering
		}
		if ofScheduler == "" || !lacksManager(ctx, u.User) {
			own = u.systemdFault(ctx)
		}
	case Cron:
		if table, err := readCrontab(ctx); err == nil && !strings.Contains(table+"\n", " # "+u.Name+"\n") {
			own = Unlisted
		}
		if CronIsOff(ctx) {
			ofScheduler = NoCron
		}
	case Launchd:
		if _, domain, err := launchdPlace(u.timer()); err == nil && hasRefused(call(ctx, "launchctl", "print", domain+"/"+u.Name)) {
			own = TurnedOff
		}
	case Windows:
		if hasRefused(call(ctx, "schtasks", "/Query", "/TN", u.Name)) {
			own = TurnedOff
		}
	}
	return own, ofScheduler
}

// hasRefused tells a tool's answer from the failure to run it.
func hasRefused(err error) bool {
	_, ran := errors.AsType[*exec.ExitError](err)
	return ran
}

func (u Unit) lingering(ctx context.Context) (on, known bool) {
	if !u.User {
		return false, false
	}
	return lingering(ctx)
}

func (u Unit) systemdFault(ctx context.Context) Fault {
	unit := filepath.Base(u.systemdFile())
	switch {
	case hasRefused(systemctl(ctx, u.timer(), "is-enabled", "--quiet", unit)):
		return TurnedOff
	case !u.Service && hasRefused(systemctl(ctx, u.timer(), "is-active", "--quiet", unit)):
		return TurnedOff
	case u.startHasFailed(ctx):
		return StartFailed
	}
	return ""
}

// firstStartFailure is the lowest of the exit codes that systemd gives a process which it could not set up.
const firstStartFailure = 200

func (u Unit) startHasFailed(ctx context.Context) bool {
	result := u.property(ctx, "Result")
	if result != "exit-code" {
		return result == "resources"
	}
	status, _ := strconv.Atoi(u.property(ctx, "ExecMainStatus")) // 0 if it is unknown
	return status >= firstStartFailure
}

// property returns what systemd says of the unit's service; empty if it does not answer.
func (u Unit) property(ctx context.Context, name string) string {
	said, _ := tool(ctx, "", scoped(u.User, "systemctl", "show", u.Name+".service", "--property="+name)...)
	return strings.TrimPrefix(strings.TrimSpace(said), name+"=")
}

// Log says where the unit's output is found.
func (u Unit) Log() string {
	if u.Service {
		return u.Scheduler.ServiceLog(Service{Name: u.Name, User: u.User, Dir: u.Dir})
	}
	return u.Scheduler.Log(u.timer())
}

// PID returns the process of a service's command; 0 if there is none. It knows that only on Linux.
func (u Unit) PID(ctx context.Context) int {
	var text string
	switch {
	case u.Service && u.Scheduler == Systemd:
		text = u.property(ctx, "MainPID")
	case u.Service && u.Scheduler == Cron:
		if script := runningScript(ctx, Service{Name: u.Name, Dir: u.Dir}); script != nil {
			pid := strconv.Itoa(script.Pid)
			children, _ := os.ReadFile(filepath.Join("/proc", pid, "task", pid, "children")) // it may have ended
			text = string(children)
		}
	}
	pid, _ := strconv.Atoi(strings.TrimSpace(text)) // 0 if it is unknown
	return pid
}

// RestartCommand returns the scheduler's command that restarts a service; empty if it has none.
func (u Unit) RestartCommand() string {
	if u.Scheduler != Systemd {
		return ""
	}
	return systemctlCommand(u.User, "restart", u.Name)
}
