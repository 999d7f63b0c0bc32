package charters

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
)

// This file holds the rule that no open request becomes void unannounced. A request counts only under
// the charter in which it was made.
//
// SPEC: Every new charter voids all other open requests, with their approvals and the time that they have waited.

// ErrKeepsRequests says that a person has refused to void open requests.
var ErrKeepsRequests = errors.New("declined, so the open requests stay")

// VoidReviewer is shown open requests before they become void.
type VoidReviewer interface {
	// ReviewVoiding tells a person. An error stops the step that would void the requests. Asked reports that
	// the person took time to answer, in which more requests may have come.
	ReviewVoiding(ctx context.Context, open []requests.Case) (asked bool, err error)
}

// announced holds the requests that a session has named already.
type announced struct{ requests []ident.CID }

// AnnounceVoiding names the open requests that the next step voids, each once in a session: to the Reviewer, or
// else as warnings. A list that cannot be fetched is only a warning, since it must not block a revocation.
func (chg *Changer) AnnounceVoiding(ctx context.Context, voids func(requests.Case) bool) error {
	if chg.announced == nil {
		chg.announced = new(announced)
	}
	for {
		open, err := chg.requests.OpenCases(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			chg.Warn("cannot list the open requests, which this may void: %v; check afterwards with %v", err, remedy.Command{"release", "list", "--all"})
		}
		open = slices.DeleteFunc(open, func(k requests.Case) bool {
			return k.Request.Charter != chg.Charter().CID() || !voids(k) || slices.Contains(chg.announced.requests, k.Request.CID())
		})
		if len(open) == 0 {
			return nil
		}
		asked, err := chg.review(ctx, open)
		if err != nil {
			return err
		}
		for _, k := range open {
			chg.announced.requests = append(chg.announced.requests, k.Request.CID())
		}
		if !asked {
			return nil
		}
	}
}

func (chg *Changer) review(ctx context.Context, open []requests.Case) (asked bool, err error) {
	if chg.Reviewer != nil {
		return chg.Reviewer.ReviewVoiding(ctx, open)
	}
	for _, k := range open {
		chg.Warn("this voids request %.8s; to ask again, %v", k.ID(), AskAgain(k))
	}
	return false, nil
}

// voidedBy returns which requests a successor of the charter in force voids: all that it does not fulfil. An
// upgrade that all guardians have confirmed fulfils the request for it without using it.
func (chg *Changer) voidedBy(next ledger.Charter) func(requests.Case) bool {
	return func(k requests.Case) bool {
		if wanted, ok := k.Successor(chg.Charter()); ok && ledger.Upgrades(chg.Charter(), next) {
			same, err := alike(wanted, next)
			return err != nil || !same
		}
		return k.Request.Successor != next.CID()
	}
}

// AskAgain says how a void request is made anew.
func AskAgain(k requests.Case) remedy.Remedy {
	switch {
	case k.Request.Kind == ledger.RequestCharter:
		return remedy.Stepf("repeat the %v command that made it", remedy.Command{"vault", "change"})
	case k.Request.Kind == ledger.RequestExpiry:
		return remedy.Stepf("repeat the %v command that made it, or wait for the job's next run", remedy.Command{"forget"})
	case len(k.Request.Targets) == 1:
		return remedy.Stepf("run %v", remedy.Command{"forget", fmt.Sprintf("%.8s", k.Request.Targets[0].Hex()), "--apply"})
	}
	return remedy.Stepf("repeat the %v command that made it", remedy.Command{"forget"})
}
