package health

import (
	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/system/shell"
	"holdfast/recovery/resume"
)

// HintResume is the next step of NotResumed.
const HintResume = "holdfast setup"

// ofLostMachines names what the machines did that this one may have replaced, and that no one does now.
func (f Facts) ofLostMachines() (all []concern.Concern) {
	for _, p := range f.NotResumed {
		c := note(NotResumed, "not resumed from "+p.Machine+": "+resume.Titles(p.Items), HintResume)
		c.Key = p.Machine + "/" + resume.Titles(p.Items)
		all = append(all, c)
	}
	for _, j := range f.Idle {
		all = append(all, ofIdle(j))
	}
	return all
}

// HintSchedule returns the command that gives one of some idle jobs its timer.
func HintSchedule(idle []resume.Idle, job string) string {
	for _, j := range idle {
		if j.Job == job {
			return scheduleCommand(j)
		}
	}
	return ""
}

func scheduleCommand(j resume.Idle) string {
	if j.HasSchedule {
		return "holdfast schedule install " + j.Job + configFlag(j)
	}
	return "holdfast config change " + j.Job + " --schedule " + shell.Quote(j.Before.String()) + configFlag(j)
}

func configFlag(j resume.Idle) string {
	return prose.Mark(j.File != "", " --config "+shell.Quote(j.File))
}

func ofIdle(j resume.Idle) concern.Concern {
	brief := "nothing starts job " + j.Job
	decline := "holdfast setup --no-schedule --decline " + resume.ScheduleID(j.Job) + configFlag(j)
	c := note(NotScheduled, brief+", which ran "+j.Before.String()+" on "+j.Machine, scheduleCommand(j)+"; if you start it yourself: "+decline)
	c.Key, c.Brief = j.Job, brief
	return c
}
