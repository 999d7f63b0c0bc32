package statustext

import (
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/cmd/holdfast/internal/announce"
	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/internal/format/prose"
	"holdfast/internal/system/shell"
	"holdfast/internal/typed"
	"holdfast/vault/jobs"
	"holdfast/vault/news"
)

// JobsHere returns this machine's jobs for the vault with an ID, or all if that is empty.
func JobsHere(vault string) []jobs.State {
	h, err := cli.Home()
	if err != nil {
		return nil // no job can have run
	}
	return slices.DeleteFunc(jobs.OpenBook(cli.Absolute(h.Dir)).Look(time.Now()), func(s jobs.State) bool {
		return vault != "" && s.Vault != "" && s.Vault != vault
	})
}

func JobText(s jobs.State) string {
	at := func(t time.Time) string { return typed.FormatTime(t) }
	text := "job " + s.Name
	switch s.Result() {
	case jobs.Unknown:
		return text + " cannot be checked: " + prose.OneLine(s.Unread.Error())
	case jobs.Missed:
		text += " MISSED its run of " + at(s.Due())
	case jobs.Failed:
		text += " FAILED at " + at(s.Ended) + ": " + s.Error
	case jobs.Waiting:
		text += " has not run yet"
	case jobs.Running:
		return text + " is running since " + at(s.Started)
	case jobs.OK:
		text += " succeeded at " + at(s.Ended)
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

func JobNext(s jobs.State) string {
	if s.Unread != nil {
		return "repair that file, or start anew with holdfast schedule remove " + s.Name + " and holdfast schedule install"
	}
	return "next: holdfast run " + s.Name + " --config " + shell.Quote(s.File)
}

// JobMessage is printed by schedule list and schedule check for each job of this machine.
type JobMessage struct {
	Job         string      `json:"job"`
	Result      jobs.Result `json:"result"`
	Alarm       bool        `json:"alarm"` // it has failed, was missed or cannot be checked
	Running     bool        `json:"running"`
	Message     string      `json:"message"`
	File        string      `json:"file"` // that defines it
	Schedule    string      `json:"schedule"`
	Scheduler   string      `json:"scheduler"`
	Started     *cli.Time   `json:"started,omitzero"`
	Ended       *cli.Time   `json:"ended,omitzero"`
	LastSuccess *cli.Time   `json:"last_success,omitzero"`
	Due         *cli.Time   `json:"due,omitzero"` // its next run, or the one that was missed
}

func (JobMessage) MessageType() string { return "job" }

// JobMessageOf returns a job's state in its JSON form.
func JobMessageOf(s jobs.State) JobMessage {
	return JobMessage{
		Job: s.Name, Result: s.Result(), Alarm: s.Alarm() != "", Running: s.Open, Message: JobText(s),
		File: s.File, Schedule: s.Schedule.String(), Scheduler: s.Scheduler,
		Started: cli.TimeIfSet(s.Started), Ended: cli.TimeIfSet(s.Ended), LastSuccess: cli.TimeIfSet(s.Succeeded), Due: cli.TimeIfSet(s.Due()),
	}
}

func JobAlarms(all []jobs.State) []jobs.State {
	return slices.DeleteFunc(slices.Clone(all), func(s jobs.State) bool { return s.Alarm() == "" })
}

func PrintJobs(a *cli.App, all []jobs.State) {
	for _, s := range JobAlarms(all) {
		a.Printf("ATTENTION: %s; %s\n", JobText(s), JobNext(s))
	}
	for _, s := range all {
		if s.Alarm() == "" {
			a.Printf("%s\n", JobText(s))
		}
	}
}

func JobAttention(all []jobs.State) error {
	if alarms := JobAlarms(all); len(alarms) > 0 {
		return exit.WithHint(fmt.Errorf("%w: %s", ErrAttention, JobText(alarms[0])), exit.Attention, JobNext(alarms[0]))
	}
	return nil
}

func JobNews(s jobs.State) news.News {
	return news.News{
		ID: s.Alarm(), Kind: news.NewsKind("job_" + s.Result()), Time: s.Now, Who: cli.Hostname(), Open: true,
		Text: cli.Hostname() + ": " + JobText(s) + "; " + JobNext(s),
	}
}

// WithJobsHere adds the alarms of this machine's jobs to a watch.
func WithJobsHere(inner announce.Look, vault string) announce.Look {
	return func(ctx context.Context) ([]news.News, error) {
		all, err := inner(ctx)
		for _, s := range JobAlarms(JobsHere(vault)) {
			all = append(all, JobNews(s))
		}
		return all, err
	}
}
