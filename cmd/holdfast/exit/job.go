package exit

import (
	"errors"
	"strings"

	"holdfast/internal/remedy"
)

// OfJob is the failure of a job. Its hint is also read in alarms, in status and after setup, where "the same command"
// would mean nothing or another command.
type OfJob struct {
	Err error
	Job string
}

func (j OfJob) Error() string { return j.Err.Error() }

func (j OfJob) Unwrap() error { return j.Err }

// NamingJob returns a plan that names the command of the job that has failed. If err is of no job, it returns the plan.
func NamingJob(err error, plan remedy.Plan) (named remedy.Plan) {
	failed, isOfJob := errors.AsType[OfJob](err)
	if !isOfJob {
		return plan
	}
	for _, step := range plan {
		named = append(named, naming(step, remedy.Command{"run", failed.Job}))
	}
	return named
}

// naming puts a command in the place of the words "the same command".
func naming(step remedy.Remedy, same remedy.Command) remedy.Remedy {
	const words = "the same command"
	if !strings.Contains(step.Text, words) {
		return step
	}
	texts, commands := step.Parts()
	step.Text, step.Command, step.More = "", nil, nil
	for i, text := range texts {
		if i > 0 {
			step = step.Then("%v", commands[i-1])
		}
		if before, after, found := strings.Cut(text, words); found {
			step = step.Then("%s%v", before, same)
			text = after
		}
		step = step.Then("%s", text)
	}
	return step
}
