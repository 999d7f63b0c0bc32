package announce

import (
	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/vault/jobs"
)

// JobMessage is printed by schedule list and schedule check for each job of this machine.
type JobMessage struct {
	Job         string      `json:"job"`
	Result      jobs.Result `json:"result"`  // of its last run
	Alarm       bool        `json:"alarm"`   // it has failed, was missed or cannot be checked
	Running     bool        `json:"running"` // it runs now
	Message     string      `json:"message"`
	File        string      `json:"file"`     // that defines it
	Schedule    string      `json:"schedule"` // as in the configuration file
	Scheduler   string      `json:"scheduler"`
	Started     *cli.Time   `json:"started,omitzero"`      // the start of its last run
	Ended       *cli.Time   `json:"ended,omitzero"`        // the end of its last run
	LastSuccess *cli.Time   `json:"last_success,omitzero"` // its last run that succeeded
	Due         *cli.Time   `json:"due,omitzero"`          // its next run, or the one that was missed
}

func (JobMessage) MessageType() string { return "job" }

// JobMessageOf returns a job's state in its JSON form.
func JobMessageOf(s jobs.State) JobMessage {
	return JobMessage{
		Job: s.Name, Result: s.Result(), Alarm: s.Alarm() != "", Running: s.Open, Message: health.JobText(s),
		File: s.File, Schedule: s.Schedule.String(), Scheduler: s.Scheduler,
		Started: cli.TimeIfSet(s.Started), Ended: cli.TimeIfSet(s.Ended), LastSuccess: cli.TimeIfSet(s.Succeeded), Due: cli.TimeIfSet(s.Due()),
	}
}

// PrintJobs lists jobs, those with an alarm first.
func PrintJobs(a *cli.App, all []jobs.State) {
	for _, c := range health.OfJobs(all) {
		a.Printf("ATTENTION: %s\n", c)
	}
	PrintQuietJobs(a, all)
}

// PrintQuietJobs lists the jobs without an alarm.
func PrintQuietJobs(a *cli.App, all []jobs.State) {
	for _, s := range all {
		if s.Alarm() == "" {
			a.Printf("%s\n", health.JobText(s))
		}
	}
}

// JobAttention is what --exit-code makes of jobs alone.
func JobAttention(all []jobs.State) error {
	if alarms := health.OfJobs(all); len(alarms) > 0 {
		return Attention(alarms[0])
	}
	return nil
}
