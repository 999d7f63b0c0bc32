package health

import (
	"holdfast/internal/concern"
	"holdfast/internal/remedy"
	"holdfast/recovery/resume"
)

// HintResume is the next step of NotResumed.
func HintResume() remedy.Command { return remedy.Command{"setup"} }

// ofLostMachines names what the machines did that this one may have replaced, and that no one does now.
func (f Facts) ofLostMachines() (all []concern.Concern) {
	for _, p := range f.NotResumed {
		c := note(NotResumed, "not resumed from "+p.Machine+": "+resume.Titles(p.Items), HintResume().Step())
		c.Key = p.Machine + "/" + resume.Titles(p.Items)
		all = append(all, c)
	}
	for _, j := range f.Idle {
		all = append(all, ofIdle(j))
	}
	return all
}

// HintSchedule returns the command that gives one of some idle jobs its timer.
func HintSchedule(idle []resume.Idle, job string) remedy.Remedy {
	for _, j := range idle {
		if j.Job == job {
			return scheduleCommand(j)
		}
	}
	return remedy.Remedy{}
}

func scheduleCommand(j resume.Idle) remedy.Remedy {
	if j.HasSchedule {
		return withConfig(j, remedy.Command{"schedule", "install", j.Job})
	}
	return withConfig(j, remedy.Command{"config", "change", j.Job, "--schedule", j.Before.String()})
}

func withConfig(j resume.Idle, c remedy.Command) remedy.Remedy {
	return c.WithIf(j.File != "", "--config", j.File).Step()
}

func ofIdle(j resume.Idle) concern.Concern {
	brief := "nothing starts job " + j.Job
	decline := withConfig(j, remedy.Command{"setup", "--no-schedule", "--decline", resume.ScheduleID(j.Job)})
	c := note(NotScheduled, brief+", which ran "+j.Before.String()+" on "+j.Machine, remedy.Stepf("%v; if you start it yourself: %v", scheduleCommand(j), decline))
	c.Key, c.Brief = j.Job, brief
	return c
}
