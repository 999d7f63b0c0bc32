package friend

import (
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/concern"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/p2p/friendrpc"
	"holdfast/p2p/reach"
)

// This file holds how this machine and the owners keep finding each other.

// findEvery returns how often the service looks up its own addresses. Asking a router takes seconds.
func findEvery(c reach.Config) time.Duration {
	if c.AsksRouter() {
		return 2 * time.Minute
	}
	return 3 * time.Second
}

func (h Home) cards() reach.Book { return reach.OpenBook(h.Dir) }

// publish signs where this machine is now. Its own runs carry that card to the friends who keep its copies.
func (r *run) publish(ctx context.Context) error {
	found := reach.Find(ctx, r.settings.Reach)
	if ctx.Err() != nil {
		return nil
	}
	err := r.Home.cards().Publish(reach.Keeper, r.settings.key(), found.Endpoints)
	r.report(func(told *Report) { told.Endpoints = found.Endpoints })
	return err
}

func (r *run) hear(id friendrpc.SpaceID, report friendrpc.Report) ([][]byte, error) {
	r.mu.Lock()
	at := r.reported.Endpoints
	r.mu.Unlock()
	return r.Home.hear(id, report, at)
}

// hear stores an owner's report, and returns this machine's cards, which name the endpoints at.
func (h Home) hear(id friendrpc.SpaceID, report friendrpc.Report, at []reach.Endpoint) ([][]byte, error) {
	err := h.ChangeSpace(id, func(s *Space) error {
		s.Heard, s.Wants, s.Patience = h.now().Round(0), report.Wants, report.Patience
		if s.hasLostAddress(at) && at[0].Scope() >= s.Told[0].Scope() {
			s.Told = at
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return h.cards().Own(reach.Keeper), h.cards().Hear(reach.KeeperOf(id.String()), report.Cards)
}

// noteHeard keeps a run that uploads for days from looking like an owner who does not answer.
func (s served) noteHeard() {
	now := s.home.now().Round(0)
	if s.space.Patience == 0 || now.Sub(s.space.Heard).Abs() < time.Hour {
		return
	}
	_ = s.home.ChangeSpace(s.space.ID, func(stored *Space) error { // the upload has succeeded all the same
		stored.Heard = now
		return nil
	})
}

// calls returns where the owners are called: at the endpoints of their lines, and at those that their write keys have announced.
func (h Home) calls() (all []reach.Endpoint) {
	settings, _ := h.Load() // requests report the failure
	for _, s := range settings.Spaces {
		if len(s.Calls) == 0 {
			continue
		}
		for _, at := range slices.Concat(s.Calls, h.cards().Beside(s.Calls, ident.PublicKey(s.Rights.Writer))) {
			if !slices.Contains(all, at) {
				all = append(all, at)
			}
		}
	}
	return all
}

// unanswered tells the calling side of an owner whom its calls no longer reach.
func (h Holding) unanswered(its string, now time.Time) []concern.Concern {
	if len(h.Calls) == 0 || h.Patience == 0 || now.Sub(h.Heard) <= h.Patience {
		return nil
	}
	return []concern.Concern{concern.Concern{Kind: KindUnanswered, Severity: concern.Warning, Wait: routerWait,
		Subject: fmt.Sprintf("the owner of %s has answered no call at %s since %s: that machine is off, or its address has changed",
			its, h.Calls[0], typed.FormatTime(h.Heard)),
	}.With(remedy.Stepf("ring its owner, whose %v shows how to print a new line", remedy.Command{"status"}),
		remedy.Stepf("then: %v", remedy.Command{"offsite", "keep", "--call", "LINE"}))}
}
