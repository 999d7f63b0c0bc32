package jobrun

import (
	"context"
	"slices"
	"time"

	"holdfast/health"
	"holdfast/internal/ident"
	"holdfast/offsite/destination"
	"holdfast/vault/jobs"
)

const (
	// checkTurn is how long the hourly check may copy.
	checkTurn = 50 * time.Minute
	// beforeNextRun is left free, since a scheduler does not start a timer whose last run has not ended.
	beforeNextRun = time.Minute
)

// copyAfterRun updates the off-site copies once a run is recorded and told. It ends before the job is due again.
func (r Runner) copyAfterRun(ctx context.Context, s jobs.State) {
	if !s.Schedule.IsZero() {
		var cancel context.CancelFunc
		now := r.Now()
		left := s.Schedule.Next(now).Sub(now)
		ctx, cancel = context.WithTimeout(ctx, max(left-beforeNextRun, left/2))
		defer cancel()
	}
	r.copyOffsite(ctx, s)
}

// copyAfterCheck updates the copies of all vaults, also of those without a job. So it goes on with a copy that a run has
// not finished, and finds a disk that was plugged in since.
func (r Runner) copyAfterCheck(ctx context.Context, all []jobs.State) {
	ctx, cancel := context.WithTimeout(ctx, checkTurn)
	defer cancel()
	names, _ := r.Home.Names() // a guardian's machine has none
	for _, name := range names {
		p, err := r.Home.Load(name)
		vault := p.Vault.String()
		if err != nil || Rests(r.Store, vault, r.Now()) {
			continue
		}
		check := r.BeginCheck("copies", name)
		if check.SparesSleep(ctx) && !r.hasStaleCopy(vault, r.Store.LastEntry()) {
			continue
		}
		failed, stopped := r.UpdateCopies(ctx, name)
		check.Done()
		if stopped { // the next vault's copy may be on the same disk
			return
		}
		if !failed {
			continue
		}
		ofVault := slices.DeleteFunc(slices.Clone(all), func(s jobs.State) bool { return s.Vault != vault })
		r.warnOf("vault "+name, r.forwardNews(ctx, ofVault...))
	}
}

// hasStaleCopy reports whether a copy that may be within reach is older than a backup, or than the last that a command has noted.
func (r Runner) hasStaleCopy(vault string, backup time.Time) bool {
	id, noVault := ident.ParseCID(vault)
	if noVault != nil {
		return false
	}
	for _, name := range health.Profiles(r.Home, id) {
		p, _ := r.Home.Load(name) // it was listed by its content
		copies := destination.Open(r.Home, p)
		records, _ := copies.List() // status tells of those that cannot be read
		if slices.ContainsFunc(records, func(c destination.Record) bool {
			isAway := c.Address.IsFolder() && destination.IsAway(c.Address.Folder())
			lacks := c.Complete.Before(copies.Stored()) || c.Complete.Before(backup)
			return lacks && !isAway
		}) {
			return true
		}
	}
	return false
}

func (r Runner) copyOffsite(ctx context.Context, s jobs.State) {
	vault, noVault := ident.ParseCID(s.Vault)
	if noVault != nil { // the run has said why
		return
	}
	if _, isAway := UnmountedBy(r.Store, s.Vault, r.Now()); isAway {
		return
	}
	failed := false
	for _, name := range health.Profiles(r.Home, vault) {
		if destination.Any(r.Home, name) && ctx.Err() == nil {
			r.Events(Copying{})
		}
		hasFailed, stopped := r.UpdateCopies(ctx, name)
		failed = failed || hasFailed
		if stopped {
			break
		}
	}
	if !failed {
		return
	}
	r.warnOf("job "+s.Name, r.forwardNews(ctx, s))
}
