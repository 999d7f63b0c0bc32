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
		failed, stopped := offsitecmd.Update(ctx, a, name)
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

func copyOffsite(ctx context.Context, a *cli.App, book jobs.Book, s jobs.State) {
	h, noHome := cli.Home()
	vault, noVault := ident.ParseCID(s.Vault)
	if noHome != nil || noVault != nil { // the run has said why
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
