package jobcmd

import (
	"context"
	"strings"

	"holdfast/cmd/holdfast/unattended"
	"holdfast/health/timeralarm"
	"holdfast/internal/system/timer"
	"holdfast/node"
)

// timers checks that the schedulers will start this program, and returns the jobs for which they may not.
func (e *examination) timers(ctx context.Context) (stopped []string) {
	for _, t := range timeralarm.Find(ctx, e.home.Dir) {
		result := node.Dubious
		if t.Concern().IsCritical() {
			result = node.Bad
		}
		e.note(result, "schedule", t.Next, "%s", t.Text())
		stopped = append(stopped, t.Jobs...)
	}
	repairs, _ := unattended.Repairs(ctx) // the other checks report a home that is not found
	for _, r := range repairs {
		if !r.Broken {
			e.note(node.Dubious, "program", timeralarm.RepairCommand, "%s starts %s, which differs from this program", timeralarm.Label(r.Unit), r.Program)
		}
	}
	for _, u := range timeralarm.Installed(e.home.Dir) {
		if unattended.RunsEarlierProgram(u.PID(ctx)) {
			e.note(node.Dubious, "program", restartHint(u), "%s still runs the program from before an upgrade", timeralarm.Label(u))
		}
	}
	return stopped
}

// restartHint prefers holdfast's own commands, which refuse while the service is needed.
func restartHint(u timer.Unit) string {
	switch {
	case strings.HasPrefix(u.Name, timeralarm.StoreUnits):
		return "holdfast store stop"
	case strings.HasPrefix(u.Name, timeralarm.NodeUnits):
		return "holdfast node restart, with --dir for a node that is not in its usual folder"
	case strings.HasPrefix(u.Name, timeralarm.KeepUnits):
		return "holdfast offsite keep --start"
	case u.RestartCommand() != "":
		return u.RestartCommand()
	case strings.HasPrefix(u.Name, timeralarm.IPFSUnits):
		return "holdfast ipfs service install, with the flags that it had"
	}
	return "holdfast s3 service install, with the flags that it had"
}
