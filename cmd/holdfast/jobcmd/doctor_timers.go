package jobcmd

import (
	"context"

	"holdfast/cmd/holdfast/unattended"
	"holdfast/health/timeralarm"
	"holdfast/internal/remedy"
	"holdfast/internal/system/timer"
	"holdfast/internal/unitkind"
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
			e.note(node.Dubious, "program", timeralarm.RepairCommand().Step(), "%s starts %s, which differs from this program", timeralarm.Label(r.Unit), r.Program)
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
func restartHint(u timer.Unit) remedy.Remedy {
	facts := unitkind.Of(u.Name).Facts()
	switch {
	case !facts.Restart.IsZero():
		return facts.Restart
	case u.RestartCommand() != "":
		return remedy.Remedy{Text: u.RestartCommand()}
	}
	return facts.InstallAgain()
}
