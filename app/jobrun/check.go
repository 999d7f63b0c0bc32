package jobrun

import (
	"context"
	"errors"
	"slices"

	"holdfast/vault/jobs"
)

// Check is the hourly check. It finishes killed runs, sends alarms and news, starts jobs again whose nodes are back, and
// updates the off-site copies. It returns the jobs as they are then, and what could not be read or sent.
func (r Runner) Check(ctx context.Context, file string) (all []jobs.State, err error) {
	r.finishKilledJobs(ctx)
	all = r.Book.Look(r.Now())
	r.Events(Listed{all})
	for i, s := range all {
		all[i] = withCurrentRoutes(s, file)
		err = errors.Join(err, s.Unread, r.Tell(ctx, all[i]))
	}
	awake := slices.DeleteFunc(slices.Clone(all), func(s jobs.State) bool { return Rests(r.Store, s.Vault, r.Now()) })
	err = errors.Join(err, r.checkVaults(ctx, awake))
	if r.retryJobs(ctx, all) {
		all = r.Book.Look(r.Now())
	}
	r.copyAfterCheck(ctx, awake)
	return all, err
}
