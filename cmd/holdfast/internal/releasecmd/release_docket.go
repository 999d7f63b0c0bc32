package releasecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"holdfast/cmd/holdfast/internal/access"
	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/cmd/holdfast/internal/prose"
	"holdfast/internal/ident"
	"holdfast/internal/system/shell"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/requests"
	"holdfast/vault/visit"
)

// desk is where requests are read and answered. A requests.Desk and a visit.Visit are one.
type desk interface {
	AllCases(ctx context.Context) ([]requests.Case, error)
	Case(ctx context.Context, ref string) (requests.Case, error)
	Opine(ctx context.Context, k requests.Case, stance ledger.Stance, key ident.PrivateKey) (int, error)
	Undo(ctx context.Context, k requests.Case, key ident.PrivateKey) (int, error)
}

// openDocket is a vault's requests as one person reaches them.
type openDocket struct {
	desk
	charter ledger.Charter
	key     ident.PrivateKey // zero for this device
	session *vault.Session   // nil for a visitor
	address string           // of a node that answers, as --bootstrap takes it
	facts   func(context.Context, ...requests.Case) []visit.Facts
}

func visitorsDocket(v *visit.Visit, key ident.PrivateKey) openDocket {
	return openDocket{v, v.Charter(), key, nil, shell.Quote(cmp.Or(append(v.Place().Bootstrap, "ADDR")...)), v.Facts}
}

// name is what a guardian on this machine calls the vault; empty if it is not guarded here.
func (d openDocket) name() string {
	g, _ := access.Guarded(d.charter.ID().String())
	return g.Name
}

// inDocket opens the requests for do: through this machine's device, or as a visitor.
func inDocket(ctx context.Context, a *cli.App, f access.VisitorFlags, do func(openDocket) error) error {
	if f.Visits(a) {
		v, key, err := access.VisitAs(ctx, a, f)
		if err != nil {
			return err
		}
		defer v.Close()
		return do(visitorsDocket(v, key))
	}
	s, _, err := a.Synced(ctx)
	if err != nil {
		return withoutDevice(err)
	}
	defer s.Close()
	facts := func(ctx context.Context, asked ...requests.Case) []visit.Facts {
		return visit.FactsAt(ctx, s.Replica, asked...)
	}
	return do(openDocket{desk: s.Requests, charter: s.Charter(), session: s, address: cli.AnsweringAddress(s), facts: facts})
}

// atCase is inDocket for one request.
func atCase(ctx context.Context, a *cli.App, f access.VisitorFlags, ref string, do func(openDocket, requests.Case) error) error {
	if err := f.SelectVaultOf(ctx, a, ref); err != nil {
		return err
	}
	return inDocket(ctx, a, f, func(d openDocket) error {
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

// whoHasSay gives a refused veto or approval the hint that fits the vault.
func (d openDocket) whoHasSay(err error, k requests.Case, stance ledger.Stance) error {
	if !errors.Is(err, requests.ErrNoSay) || stance != ledger.Veto {
		return err
	}
	id, ch := k.ID()[:8], d.charter
	if k.Request.OwnerVetoes(ch) {
		return exit.WithHint(err, exit.NoRight, "veto it as the owner, on any machine: holdfast release veto "+id+" --phrase-file KIT")
	}
	var names []string
	for _, g := range ch.Guardians {
		names = append(names, g.Name)
	}
	hint := fmt.Sprintf("only guardians can veto this request; ask one of them (%s) to run: holdfast guardian veto %s --key FILE --vault %s --bootstrap %s",
		prose.Some(names), id, ch.ID(), d.address)
	if k.Request.Kind != ledger.RequestCharter {
		hint += "; if it is carried out, the words can undo it while the data is in the trash: holdfast release undo " + id + " --phrase-file KIT"
	}
	return exit.WithHint(err, exit.NoRight, hint)
}
