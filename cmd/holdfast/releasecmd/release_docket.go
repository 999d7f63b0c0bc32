package releasecmd

import (
	"context"
	"errors"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/cmd/holdfast/exit"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/visit"
)

// inDocket opens the requests for do: through this machine's device, or as a visitor.
func inDocket(ctx context.Context, a *cli.App, f access.VisitorFlags, do func(deleting.OpenDocket) error) error {
	if f.Visits(a) {
		v, key, err := access.VisitAs(ctx, a, f)
		if err != nil {
			return err
		}
		defer v.Close()
		return do(deleting.VisitorsDocket(v, key))
	}
	s, _, err := a.Synced(ctx)
	if err != nil {
		return withoutDevice(err)
	}
	defer s.Close()
	facts := func(ctx context.Context, asked ...requests.Case) []visit.Facts {
		return visit.FactsAt(ctx, s.Replica, asked...)
	}
	return do(deleting.OpenDocket{Desk: s.Requests, Charter: s.Replica.Charter(), Session: s, Address: cli.AnsweringAddress(s), Facts: facts})
}

// atCase is inDocket for one request.
func atCase(ctx context.Context, a *cli.App, f access.VisitorFlags, ref string, do func(deleting.OpenDocket, requests.Case) error) error {
	if err := f.SelectVaultOf(ctx, a, ref); err != nil {
		return err
	}
	return inDocket(ctx, a, f, func(d deleting.OpenDocket) error {
		k, err := d.Case(ctx, ref)
		if err != nil {
			return err
		}
		return do(d, k)
	})
}

// withoutDevice gives the failure of a command that visitors can run too the hint that says so.
func withoutDevice(err error) error {
	if !errors.Is(err, replica.ErrNoRight) && !errors.Is(err, local.ErrNoVault) {
		return err
	}
	return exit.WithHint(err, exit.Explain(err).Exit, "add --phrase-file KIT to act as the owner, or --key FILE as a guardian; both work on any machine")
}
