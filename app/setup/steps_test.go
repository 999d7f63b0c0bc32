package setup

import (
	"context"
	"errors"
	"slices"
	"testing"
)

// recorder notes the steps, and lets one fail.
type recorder struct {
	progress Progress
	failing  JobStep
	taken    []JobStep
}

var errStep = errors.New("the step has failed")

func (r *recorder) Progress() Progress { return r.progress }

func (r *recorder) Take(_ context.Context, step JobStep) error {
	r.taken = append(r.taken, step)
	if step == r.failing {
		return errStep
	}
	return nil
}

func TestOrderOfJobSteps(t *testing.T) {
	first := []JobStep{RereadJobs, ResumeLost, HandOnLost, TestRoutes, WriteJobs, StartLogs, ScheduleJobs, BackUp, ReportLogs}
	then := func(steps ...JobStep) []JobStep { return slices.Concat(first, steps) }
	for name, c := range map[string]struct {
		recorder
		want []JobStep
	}{
		"all is saved": {
			recorder{progress: Progress{HasJobs: true, Saved: true}},
			then(NameLosses, ResumeCopies, ScheduleDrill, AddOffsite, NameServers),
		},
		"the backup fails": {
			recorder{progress: Progress{HasJobs: true}, failing: BackUp},
			then(ResumeCopies, NameServers),
		},
		"the move does not switch": {
			recorder{progress: Progress{HasJobs: true, Saved: true, Moving: true}, failing: FinishMove},
			then(FinishMove, NameLosses),
		},
		"no job can be written": {recorder{failing: WriteJobs}, first[:5]},
	} {
		err := new(Plan).TakeJobSteps(t.Context(), &c.recorder)
		if !slices.Equal(c.taken, c.want) || errors.Is(err, errStep) != (c.failing != 0) {
			t.Errorf("%s: steps %v and error %v, want steps %v", name, c.taken, err, c.want)
		}
	}
}
