package jobs

// This file holds when a job that has failed for lack of nodes may run again before its next turn.
//
// SPEC: The hourly check then probes the nodes, and starts the whole job once more when enough answer.

import (
	"time"

	"holdfast/internal/system/timer"
)

const retryFile = "retry.json"

// retry is the record of a job's second runs.
type retry struct {
	Failed time.Time // the end of the last run that found too few nodes
	Before time.Time // the turn before which the last retry was started
}

func (b Book) retryOf(job string) (r retry) {
	_ = b.read(job, retryFile, &r) // a damaged record allows no retry, and the next failure replaces it
	return r
}

// AllowRetry records that the run which has just ended found too few nodes.
func (b Book) AllowRetry(s State) error {
	if s.Schedule.IsZero() {
		return nil
	}
	return b.write(s.Name, retryFile, retry{Failed: s.Ended, Before: b.retryOf(s.Name).Before})
}

// MayRetry reports whether a job's last run found too few nodes, and it has had no retry since its last turn.
// A job that another program starts has none, since that program may prepare the sources.
func (b Book) MayRetry(s State) bool {
	r := b.retryOf(s.Name)
	foundTooFew := s.Result() == Failed && !s.Open && r.Failed.Equal(s.Ended)
	isFirst := s.Now.Before(s.Due()) && !r.Before.Equal(s.Due())
	return foundTooFew && isFirst && timer.Scheduler(s.Scheduler).Valid()
}

// TakeRetry uses a job's retry up. The run may start only if that has succeeded.
func (b Book) TakeRetry(s State) error {
	return b.write(s.Name, retryFile, retry{Before: s.Due()})
}

// MayStopService reports whether the job has a hook that undoes another. Such a job runs only at the times that its owner chose.
func (j Job) MayStopService() bool { return j.Value("before") != "" && j.Value("after") != "" }
