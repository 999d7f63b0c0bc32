package servecmd

import (
	"cmp"
	"context"
	"slices"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/gateway"
	"holdfast/health"
	"holdfast/internal/concern"
	"holdfast/internal/ident"
	"holdfast/offsite/destination"
	"holdfast/vault/news"
)

const (
	// commitLook is how often the follower looks for a new commit, which costs no request.
	commitLook = 5 * time.Second
	// idleCopy is how often it runs without one: locks need renewing, and disks come back.
	idleCopy = time.Hour
	// firstRetry is the pause while a copy is still to be added, or the buckets cannot be opened. It doubles up to idleCopy.
	firstRetry = 10 * time.Second
)

// follower updates the off-site copies after each commit of a gateway that writes, and tells its routes of their alarms.
type follower struct {
	update UpdateCopies
	a      *cli.App
	g      *gateway.Gateway
	config gateway.Config
	routes func() []concern.Route

	copied ident.CID // the newest commit when the last run began
	began  time.Time
	retry  time.Duration // 0 if nothing waits for the next run
}

// run returns when ctx ends.
func (f *follower) run(ctx context.Context) {
	tick := time.NewTicker(commitLook)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		s := f.g.Status()
		isDue := s.Commit.Entry != f.copied || f.a.Clock().Sub(f.began).Abs() >= cmp.Or(f.retry, idleCopy)
		// Buckets that cannot be opened may have lost what the copy has.
		if isDue && !s.Standby && (s.Open || !f.config.Standby) {
			f.copied, f.began = s.Commit.Entry, f.a.Clock()
			f.update(ctx, f.a, f.config.Name)
			f.tell(ctx)
			f.planRetry(s.Open)
		}
	}
}

func (f *follower) planRetry(isOpen bool) {
	if _, isAsked, _ := destination.AskedOf(f.config.Home, f.config.Name); isOpen && !isAsked { // the alarms tell of a damaged note
		f.retry = 0
		return
	}
	f.retry = min(max(2*f.retry, firstRetry), idleCopy)
}

// tell shares its record with the gateway, watch and jobs, so that each route gets a message once.
func (f *follower) tell(ctx context.Context) {
	h, now := f.config.Home, f.a.Clock()
	p, err := h.Load(f.config.Name)
	if err != nil || ctx.Err() != nil {
		return
	}
	look := concern.Look{Time: now}
	isComplete := true
	for _, name := range health.Profiles(h, p.Vault) {
		found, unread := health.OfOffsite(h, name, now)
		look.Concerns, isComplete = append(look.Concerns, found...), isComplete && unread == nil
	}
	look.Judged = func(k concern.Kind) bool { return isComplete && slices.Contains(health.OffsiteKinds(), k) }
	for _, c := range look.Concerns {
		f.a.Warn("%s", c)
	}
	teller := concern.Teller{File: string(news.Watched(h, p.Vault)) + "-told"}
	if err := teller.Tell(ctx, f.routes(), look); err != nil && ctx.Err() == nil {
		f.a.Warn("an alarm of the off-site copy was not sent, and is tried again within an hour: %v", err)
	}
}

// UpdateCopies updates the off-site copies of a vault, as holdfast offsite run does. A failure is only a warning.
type UpdateCopies func(ctx context.Context, a *cli.App, vaultName string) (failed, stopped bool)
