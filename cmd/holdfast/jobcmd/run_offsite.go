package jobcmd

import (
	"context"
	"slices"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/offsitecmd"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/cmd/holdfast/unattended"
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
func copyAfterRun(ctx context.Context, a *cli.App, book jobs.Book, s jobs.State) {
	if !s.Schedule.IsZero() {
		var cancel context.CancelFunc
		now := a.Clock()
		left := s.Schedule.Next(now).Sub(now)
		ctx, cancel = context.WithTimeout(ctx, max(left-beforeNextRun, left/2))
		defer cancel()
	}
	copyOffsite(ctx, a, book, s)
}

// copyAfterCheck updates the copies of all vaults, also of those without a job. So it goes on with a copy that a run has
// not finished, and finds a disk that was plugged in since.
func copyAfterCheck(ctx context.Context, a *cli.App, book jobs.Book, all []jobs.State) {
	ctx, cancel := context.WithTimeout(ctx, checkTurn)
	defer cancel()
	h, _ := cli.Home()    // the check has found the jobs there
	names, _ := h.Names() // a guardian's machine has none
	for _, name := range names {
		p, err := h.Load(name)
		vault := p.Vault.String()
		if err != nil || thisstore.Rests(a, vault) {
			continue
		}
		check := thisstore.BeginCheck(a, "copies", name)
		if check.SparesSleep(ctx) && !hasStaleCopy(vault, thisstore.LastEntry(a)) {
			continue
		}
		failed, stopped := offsitecmd.Update(ctx, a, name)
		check.Done()
		if stopped { // the next vault's copy may be on the same disk
			return
		}
		if !failed {
			continue
		}
		ofVault := slices.DeleteFunc(slices.Clone(all), func(s jobs.State) bool { return s.Vault != vault })
		if err := forwardNews(ctx, a, book, ofVault...); err != nil {
			a.Warn("vault %s: %v", name, err)
		}
	}
}

// hasStaleCopy reports whether a copy that may be within reach is older than a backup, or than the last that a command has noted.
func hasStaleCopy(vault string, backup time.Time) bool {
	h, homeless := cli.Home()
	id, noVault := ident.ParseCID(vault)
	if homeless != nil || noVault != nil {
		return false
	}
	for _, name := range health.Profiles(h, id) {
		p, _ := h.Load(name) // it was listed by its content
		book := destination.Open(h, p)
		records, _ := book.List() // status tells of those that cannot be read
		if slices.ContainsFunc(records, func(r destination.Record) bool {
			isAway := r.Address.IsFolder() && unattended.IsAway(r.Address.Folder())
			lacks := r.Complete.Before(book.Stored()) || r.Complete.Before(backup)
			return lacks && !isAway
		}) {
			return true
		}
	}
	return false
}

func copyOffsite(ctx context.Context, a *cli.App, book jobs.Book, s jobs.State) {
	h, noHome := cli.Home()
	vault, noVault := ident.ParseCID(s.Vault)
	if noHome != nil || noVault != nil { // the run has said why
		return
	}
	if _, isAway := thisstore.UnmountedBy(a, s.Vault); isAway {
		return
	}
	failed := false
	for _, name := range health.Profiles(h, vault) {
		if destination.Any(h, name) && ctx.Err() == nil {
			unattended.SayStarted(a, "now")
		}
		hasFailed, stopped := offsitecmd.Update(ctx, a, name)
		failed = failed || hasFailed
		if stopped {
			break
		}
	}
	if !failed {
		return
	}
	if err := forwardNews(ctx, a, book, s); err != nil {
		a.Warn("job %s: %v", s.Name, err)
	}
}
