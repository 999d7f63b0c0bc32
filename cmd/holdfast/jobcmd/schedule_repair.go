package jobcmd

import (
	"context"
	"errors"
	"slices"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/health/timeralarm"
	"holdfast/internal/system/timer"
	"holdfast/node/nodehost"
)

// repairMessage is printed by schedule install --repair for each timer or service that it changes.
type repairMessage struct {
	Unit      string `json:"unit"`
	Scheduler string `json:"scheduler"`
	Program   string `json:"program"` // that it starts now
	DryRun    bool   `json:"dry_run"`
}

func (repairMessage) MessageType() string { return "schedule_repair" }

// repairTimers needs no holdfast.toml, so it also serves a machine that has only a watch, a gateway or a node.
func repairTimers(ctx context.Context, a *cli.App, dry bool) error {
	all, failed := unattended.Repairs(ctx)
	for _, r := range all {
		if !dry {
			if err := r.Apply(ctx); err != nil {
				failed = errors.Join(failed, err)
				continue
			}
		}
		printRepair(a, r, dry)
	}
	if slices.ContainsFunc(all, func(r unattended.Repair) bool { return r.Next != r.Program && nodehost.IsTemporary(r.Next) }) {
		a.WarnAs(messages.WarnTemporaryProgram, "this program is in a temporary folder; install it, and repeat this command")
	}
	switch {
	case failed != nil:
		return exit.WithHint(failed, exit.Failed, "fix the cause and run the same command again")
	case dry:
		unattended.SayDry(a)
		return nil
	}
	if err := remainingTrouble(ctx); err != nil {
		return err
	}
	if len(all) == 0 {
		a.Say("no timer or service needs a repair")
	}
	return nil
}

func printRepair(a *cli.App, r unattended.Repair, dry bool) {
	label, verb := timeralarm.Label(r.Unit), "starts"
	if dry {
		verb = "would start"
	}
	a.Reportf(repairMessage{r.Name, string(r.Scheduler), r.Next, dry}, "%s %s %s\n", label, verb, cli.FileName(r.Next))
	if r.Scheduler == timer.Systemd && !r.Service && r.Next == r.Program {
		a.Say("if it has missed a run, that is made up for now")
	}
}

// remainingTrouble returns what only another command can mend.
func remainingTrouble(ctx context.Context) error {
	h, err := cli.Home()
	if err != nil {
		return err
	}
	for _, t := range timeralarm.Find(ctx, h.Dir) {
		if c := t.Concern(); c.NeedsPerson() {
			return exit.WithRemedy(errors.New(c.Subject), exit.Failed, c.Plan()...)
		}
	}
	return nil
}
