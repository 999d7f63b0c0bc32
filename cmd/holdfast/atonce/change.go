package atonce

import (
	"context"
	"errors"
	"fmt"

	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/charters"
)

// Change is charters.Changer.Change without its waits. Review is called before a wait is ended, and can refuse; it may be nil.
func (o *Owner) Change(ctx context.Context, s *vault.Session, c charters.Change, review func(charters.Changed) error) (charters.Changed, error) {
	out, err := s.Charters.Change(ctx, o.words, c)
	for ordered := out.Request; errors.Is(err, charters.ErrWaits); ordered = out.Request {
		if review != nil {
			if err := review(out); err != nil {
				return charters.Changed{}, err
			}
		}
		if err := o.order(ctx, s, ordered); err != nil {
			return charters.Changed{}, err
		}
		if out, err = s.Charters.Change(ctx, o.words, c); out.Request == ordered {
			break
		}
	}
	return out, err
}

// ReviewChange shows why a change would wait and what it costs later, and asks.
func (o *Owner) ReviewChange(ctx context.Context, s *vault.Session, waiting charters.Changed) error {
	a := o.app
	for _, why := range waiting.Lowers {
		a.Say("takes effect now: %s", why)
	}
	k, err := s.Requests.Case(ctx, waiting.Request.Hex())
	if err != nil {
		return err
	}
	if k.Request.Rescues() {
		a.Say("takes effect now: %s", a.Terms("new vote keys for the seats that have lost theirs", "the new disk takes over from the lost one"))
	}
	next, _ := k.Successor(s.Replica.Charter())
	if next.StrictHolds > 0 && !s.Replica.Chain().AllowedStrictHolds(s.Replica.Charter()) {
		a.Tell("From then on the retention of " + prose.FormatSpan(next.Terms().Retention) + " binds you too, for good: --now deletes nothing that is younger. " +
			"A compliance lock keeps its data until its date, and no command ends it.")
	}
	if ledger.Appoints(s.Replica.Charter(), next) { // by a request that was made before
		a.Tell("With guardians, --now no longer works.")
	}
	err = o.Confirm(ctx, "Change the vault's rules now?")
	if err != nil && ctx.Err() == nil {
		a.Say("request %.8s stays open; %v withdraws it", k.ID(), remedy.Command{"release", "veto", fmt.Sprintf("%.8s", k.ID())})
	}
	return err
}
