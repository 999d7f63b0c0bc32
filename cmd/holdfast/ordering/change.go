package ordering

import (
	"context"
	"fmt"

	"holdfast/app/atonce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/charters"
)

// ReviewChange shows why a change would wait and what it costs later, and asks.
func ReviewChange(ctx context.Context, a *cli.App, o *atonce.Owner, s *vault.Session, waiting charters.Changed) error {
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
