package health

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/vault/jobs"
)

func (f Facts) ofJobs() []concern.Concern {
	all := OfJobs(slices.DeleteFunc(slices.Clone(f.Jobs), f.lossExplainsJob))
	for i, c := range all {
		all[i].Wait = waitIf(slices.Contains(f.CatchingUp, c.Key))
	}
	return all
}

func (f Facts) ofKeepRules() (all []concern.Concern) {
	const most = 100 // a change strands 7 by default, and one command should delete them all
	for _, s := range f.Jobs {
		if len(s.Stranded) == 0 {
			continue
		}
		forget := remedy.Command{"forget"}
		for _, id := range s.Stranded[:min(len(s.Stranded), most)] {
			forget = forget.With(fmt.Sprintf("%.8s", id))
		}
		subject := fmt.Sprintf("the keep rules of job %s can never delete %s from before a change of the vault's key or %s",
			s.Name, prose.Plural(len(s.Stranded), "snapshot"), f.either("operators", "disks"))
		next := remedy.Stepf("%v; the job's next run then ends this alarm", forget.With("--apply", "--phrase-file", "KIT"))
		if s.Reconfigured {
			next = remedy.Stepf("the job's settings have changed since, so first let its present rules decide: %v", remedy.Command{"run", s.Name})
		}
		all = append(all, warning(KeepRulesStuck, s.Name, subject, next))
	}
	return all
}

// OfJobs lists the jobs that have failed, were missed or cannot be checked. The key is the job's name.
func OfJobs(states []jobs.State) (all []concern.Concern) {
	for _, s := range states {
		if s.Alarm() != "" {
			all = append(all, critical(concern.Kind("job_"+s.Result()), s.Name, JobText(s), JobNext(s)))
		}
	}
	return all
}

// IsRemoved reports whether a job's file no longer has it. A file that cannot be read says nothing.
func IsRemoved(s jobs.State) bool {
	if s.Name == "" {
		return false
	}
	config, err := jobs.Load(s.File)
	if err == nil {
		_, err = config.Select(s.Name)
	}
	return errors.Is(err, jobs.ErrNoJob) || errors.Is(err, jobs.ErrEmpty)
}

// JobNext says what ends a job's alarm.
func JobNext(s jobs.State) remedy.Remedy {
	if s.Unread != nil {
		return remedy.Stepf("repair that file, or start anew with %v and %v", remedy.Command{"schedule", "remove", s.Name}, remedy.Command{"schedule", "install"})
	}
	if IsRemoved(s) {
		return remedy.Stepf("the job is no longer in %s, so end it: %v", s.File, remedy.Command{"schedule", "remove", s.Name})
	}
	run := remedy.Command{"run", s.Name}.WithIf(s.File != "", "--config", s.File)
	switch isLogDown := s.Log != nil && !s.LogRuns; {
	case isLogDown && s.Scheduler != "" && s.Scheduler != "none":
		return remedy.Command{"schedule", "install", s.Name, "--config", s.File, "--scheduler", s.Scheduler}.Step()
	case isLogDown:
		return run.With("--follow").Step()
	case !s.LogFailedAt().IsZero():
		return remedy.Stepf("%v; to turn the log off: %v", logNext(s), remedy.Command{"config", "change", s.Name, "--no-continuous"})
	case len(s.DueHooks) > 0:
		return remedy.Stepf("%v && %v", run.With("--finish"), run)
	}
	return run.Step()
}

// JobText says in one sentence how a job's last run ended, and when the next one is due.
func JobText(s jobs.State) string {
	if failed := s.LogFailedAt(); !failed.IsZero() && s.Unread == nil {
		return fmt.Sprintf("job %s has FAILED to keep the log of database %s since %s: %s", s.Name, s.Log.Database, typed.FormatTime(failed), LogTrouble(s))
	}
	return runText(s) + logNote(s)
}

func runText(s jobs.State) string {
	at := func(t time.Time) string { return typed.FormatTime(t) }
	text := "job " + cmp.Or(s.Name, "without a name")
	switch s.Result() {
	case jobs.Unknown:
		return text + " cannot be checked: " + prose.OneLine(s.Unread.Error())
	case jobs.Missed:
		text += " MISSED its run of " + at(s.Due())
	case jobs.Failed:
		text += " FAILED at " + at(s.Ended) + ": " + JobError(s)
	case jobs.Waiting:
		text += " has not run yet"
	case jobs.Running:
		return text + " is running since " + at(s.Started)
	case jobs.OK:
		text += " succeeded at " + at(s.Ended)
	}
	if len(s.DueHooks) > 0 {
		text += "; its " + string(s.DueHooks[0]) + " hook may not have run"
	}
	if s.Open {
		text += "; running since " + at(s.Started)
	}
	switch alarm := s.Alarm() != ""; {
	case alarm && !s.Succeeded.IsZero():
		text += "; last success " + at(s.Succeeded)
	case !alarm && !s.Schedule.IsZero():
		text += fmt.Sprintf("; next run %s (%s, scheduler %s)", at(s.Due()), s.Schedule, s.Scheduler)
	}
	return text
}

// JobError is the error of a job's last run. That of a removed job lacks its hint, which leads to another run.
func JobError(s jobs.State) string {
	if !s.LogFailedAt().IsZero() {
		return "the database's log is not kept: " + LogTrouble(s)
	}
	if cause, _, hasHint := strings.Cut(s.Error, FirstStep); hasHint && IsRemoved(s) {
		return cause
	}
	return s.Error
}

// logNext is the step for a service that runs, and fails. After a second break it waits for its next base.
func logNext(s jobs.State) remedy.Remedy {
	if s.Log.Since.IsZero() {
		return remedy.Stepf("fix that, and make a base at once with %v", remedy.Command{"run", s.Name}.WithIf(s.File != "", "--config", s.File))
	}
	return remedy.Stepf("fix that, and the service goes on by itself")
}
