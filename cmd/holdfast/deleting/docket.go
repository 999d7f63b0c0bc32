package deleting

import (
	"cmp"
	"context"
	"errors"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/visit"
)

// Desk is where requests are read and answered. A requests.Desk and a visit.Visit are one.
type Desk interface {
	AllCases(ctx context.Context) ([]requests.Case, error)
	Case(ctx context.Context, ref string) (requests.Case, error)
	Opine(ctx context.Context, k requests.Case, stance ledger.Stance, key ident.PrivateKey) (int, error)
	Undo(ctx context.Context, k requests.Case, key ident.PrivateKey) (int, error)
}

// OpenDocket is a vault's requests as one person reaches them.
type OpenDocket struct {
	Desk
	Charter ledger.Charter
	key     ident.PrivateKey // zero for this device
	Session *vault.Session   // nil for a visitor
	Address string           // of a node that answers, as --bootstrap takes it
	Facts   func(context.Context, ...requests.Case) []visit.Facts
}

func VisitorsDocket(v *visit.Visit, key ident.PrivateKey) OpenDocket {
	return OpenDocket{v, v.Charter(), key, nil, shell.Quote(cmp.Or(append(v.Place().Bootstrap, "ADDR")...)), v.Facts}
}

// name is what a guardian on this machine calls the vault; empty if it is not guarded here.
func (d OpenDocket) name() string {
	g, _ := access.Guarded(d.Charter.ID().String())
	return g.Name
}

// WhoHasSay gives a refused veto or approval the hint that fits the vault.
func (d OpenDocket) WhoHasSay(err error, k requests.Case, stance ledger.Stance) error {
	if !errors.Is(err, requests.ErrNoSay) || stance != ledger.Veto {
		return err
	}
	id, ch := k.ID()[:8], d.Charter
	if k.Request.OwnerVetoes(ch) {
		return exit.WithRemedy(err, exit.NoRight, remedy.Stepf("veto it as the owner, on any machine: %v", remedy.Command{"release", "veto", id, "--phrase-file", "KIT"}))
	}
	var names []string
	for _, g := range ch.Guardians {
		names = append(names, g.Name)
	}
	hint := remedy.Stepf("only guardians can veto this request; ask one of them (%s) to run: %v",
		prose.Some(names), remedy.Command{"guardian", "veto", id, "--key", "FILE", "--vault", ch.ID().String(), "--bootstrap", d.Address})
	if k.Request.Kind != ledger.RequestCharter {
		hint = remedy.Stepf("%v; if it is carried out, the words can undo it while the data is in the trash: %v",
			hint, remedy.Command{"release", "undo", id, "--phrase-file", "KIT"})
	}
	return exit.WithRemedy(err, exit.NoRight, hint)
}
