package jobcmd

import (
	"context"
	"errors"
	"slices"
	"strings"

	"holdfast/app/backup"
	"holdfast/app/diagnosis"
	"holdfast/app/jobrun"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/health"
	"holdfast/internal/notify"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/snapshot"
	"holdfast/vault/backuprun"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// This file holds the rule for the hints of a job. Those of backup and forget speak of flags, which a job has not.
//
// SPEC: The hint of a failed job names the command or the setting that ends the failure, and so does its alarm.

// forJob returns a failure with a hint that works for a job as it is printed.
func forJob(j jobs.Job, err error) error {
	plan := planForJob(j, err)
	if plan == nil {
		return err
	}
	return exit.WithRemedy(err, exit.Explain(err).Exit, plan...)
}

func rerun(j jobs.Job) remedy.Command { return remedy.Command{"run", j.Name} }

// planForJob returns nil if no setting of the job bears on a failure.
func planForJob(j jobs.Job, err error) remedy.Plan {
	mend := func(text string) remedy.Remedy { return remedy.Remedy{Text: text + ", then", Command: rerun(j)} }
	edit := func(change string) string { return change + " in " + j.File }
	unread, isUnread := errors.AsType[backup.SourcesError](err)
	switch {
	case errors.Is(err, jobs.ErrHook):
		first, _ := errors.AsType[jobs.HookError](err)
		restart := prose.Mark(errors.As(err, new(jobs.AfterError)), "; start what the job has stopped")
		return remedy.Plan{mend("fix what the " + string(first.Name) + " hook reports, or " + edit("correct that hook") + restart)}
	case errors.Is(err, jobs.ErrTimeout):
		return remedy.Plan{mend(edit("raise timeout"))}
	case errors.Is(err, local.ErrBusy):
		return remedy.Plan{mend("wait until it has finished, or " + edit("raise retry-lock"))}
	case errors.Is(err, requests.ErrNeedsOwner):
		return remedy.Plan{remedy.Stepf("a job has no kit, so %s, or %v", edit("remove keep"), deleting.HintAppoint())}
	case errors.Is(err, exit.ErrCommand):
		return remedy.Plan{mend("fix what the command reports, or " + edit("correct command"))}
	case errors.Is(err, backuprun.ErrEmptyStream):
		return remedy.Plan{mend("check the job's command; if its output may be empty, " + edit("set allow-empty = true"))}
	case errors.Is(err, snaps.ErrEmptied):
		accept := remedy.Remedy{Text: "if the source is meant to be empty", Command: rerun(j).With("--allow-empty")}
		return remedy.Plan{mend("mount the disk or create the dump"), accept}
	case errors.Is(err, snapshot.ErrNoSource):
		return remedy.Plan{mend("bring the paths back, or make them readable"), withoutPaths(j, j.AbsolutePaths("paths"))}
	case isUnread:
		return append(exit.PlanOf(unread), withoutPaths(j, unread.Paths))
	}
	return nil
}

// withoutPaths says how a job does without some paths that it cannot read.
func withoutPaths(j jobs.Job, paths []string) remedy.Remedy {
	const most = 5 // the next run names the next ones
	listed, change := j.AbsolutePaths("paths"), remedy.Command{"config", "change", j.Name}
	left := len(listed)
	for _, path := range paths[:min(len(paths), most)] {
		at := slices.IndexFunc(listed, func(own string) bool { return snapshot.PathIn(own) == snapshot.PathIn(path) })
		if at < 0 {
			change = change.With("--add-exclude", snapshot.PatternOf(path))
			continue
		}
		change = change.With("--remove-path", listed[at])
		left--
	}
	switch {
	case j.Has("files-from"):
		return remedy.Remedy{Text: "or take them out of " + strings.Join(j.AbsolutePaths("files-from"), ", ")}
	case left == 0:
		return change.With("--add-path", "NEW").Step().When("if they have moved").Then("; to end the job: %v", remedy.Command{"schedule", "remove", j.Name})
	}
	return remedy.Remedy{Text: "to go on without them", Command: change}
}

// isWorthAlarm reports whether a hint says more than to run the job again, which each alarm says.
func isWorthAlarm(err error) bool {
	isInterrupted := errors.As(err, new(exit.InterruptedError))
	return !isInterrupted && !exit.PlanOf(err).Has(exit.FixCause)
}

// wholeHint returns all that the terminal shows as the hint of a failure.
func wholeHint(err error, hint remedy.Plan) remedy.Remedy {
	more, has := errors.AsType[diagnosis.MoreHint](err)
	return remedy.Stepf("%v%v", hint, more.Step.After("; ").OnlyIf(has))
}

// explain gives the failure of a job's work its exit code and its hint.
func (r jobRun) explain(ctx context.Context, j jobs.Job, err error) error {
	return exit.OfJob{Err: r.classify(ctx, j, err), Job: j.Name}
}

func (r jobRun) classify(ctx context.Context, j jobs.Job, err error) error {
	switch {
	case ctx.Err() != nil, errors.Is(err, jobs.ErrSignal):
		if errors.Is(err, jobs.ErrHook) {
			r.a.Warn("%v", err)
		}
		if errors.As(err, new(jobs.AfterError)) {
			err = exit.WithRemedy(err, exit.Failed, jobrun.AfterHookFailed(j.Name))
		}
		return exit.InterruptedError{Err: err}
	case errors.Is(err, jobs.ErrTimeout), errors.Is(err, jobs.ErrHook):
		return forJob(j, exit.WithHint(err, exit.Failed, ""))
	case j.Keeps() && !errors.As(err, new(jobs.UnreadError)) && slices.Contains([]exit.Kind{exit.Unread, exit.Below}, exit.Explain(err).Exit):
		const skipped = health.KeepRulesSkipped
		err = notify.WithCause(err, strings.TrimPrefix(notify.Cause(err)+"; "+skipped, "; "))
	case exit.Explain(err).Exit == exit.Usage:
		return misconfigured(j, err)
	}
	return forJob(j, err)
}
