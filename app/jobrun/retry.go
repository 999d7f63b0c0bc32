package jobrun

import (
	"context"

	"holdfast/health/situation"
	"holdfast/vault/jobs"
	"holdfast/vault/replica/lookup"
)

// retryJobs starts the jobs again that have failed for lack of nodes, where enough answer now. It reports whether it has started any.
func (r Runner) retryJobs(ctx context.Context, all []jobs.State) (hasStarted bool) {
	answers := map[string]bool{} // by vault
	for _, s := range all {
		where, mayRetry := r.retryTarget(s)
		if !mayRetry {
			continue
		}
		if _, isAsked := answers[s.Vault]; !isAsked {
			answers[s.Vault] = r.answers(ctx, where)
		}
		awaited := r.awaitedFor(where)
		if !answers[s.Vault] {
			r.say("job %s will run again when %s", s.Name, awaited)
			continue
		}
		if s, _ = r.Book.State(s.Name, r.Now()); !r.Book.MayRetry(s) { // the probe and other jobs have taken time
			continue
		}
		r.say("%s now, so job %s runs again", awaited, s.Name)
		hasStarted = true
		r.warnOf("job "+s.Name, r.Restart(ctx, s))
	}
	return hasStarted
}

// awaitedFor says what a job waits for. The owner of a store knows only its disks.
func (r Runner) awaitedFor(where lookup.Lookup) string {
	if store := situation.OfProfile(r.Home, where.Vault.String()); store.Alone || store.Elsewhere {
		return "the store's disks can be reached"
	}
	return "enough nodes answer"
}

// retryTarget returns the vault of a job that may run again. A job whose file cannot be read waits for its turn.
func (r Runner) retryTarget(s jobs.State) (_ lookup.Lookup, mayRetry bool) {
	if !r.Book.MayRetry(s) {
		return lookup.Lookup{}, false
	}
	all, err := Load(s.File, []string{s.Name})
	if err != nil || all[0].MayStopService() {
		return lookup.Lookup{}, false
	}
	p, err := r.awaitedProfile(all[0])
	return lookup.Lookup{Vault: p.Vault, Bootstrap: p.Bootstrap}, err == nil
}
