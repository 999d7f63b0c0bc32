package deleting

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health/newstext"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/visible"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/visit"
)

// UnderLine indents facts so far that scripts which cut a request's short ID from each line get blanks.
const UnderLine = "          "

// Review prints a vault's requests for a guardian, the open ones with what they mean. Name may be empty.
func Review(ctx context.Context, a *cli.App, v *visit.Visit, name string, all bool) error {
	cases, err := v.AllCases(ctx)
	if err != nil {
		return err
	}
	ch, open := v.Charter(), slices.DeleteFunc(slices.Clone(cases), func(k requests.Case) bool { return !k.State.Open() })
	facts := map[string]visit.Facts{}
	if a.JSON || !a.Quiet {
		for i, f := range v.Facts(ctx, open...) {
			facts[open[i].ID()] = f
		}
	}
	for _, k := range cases {
		f, explained := facts[k.ID()]
		k.Commits = f.Buckets.Going.Count
		if !all && !k.State.Open() && k.State != ledger.StateCertified {
			continue
		}
		a.ReportFunc(func() cli.Message {
			m := CaseMessageOf(k, ch)
			m.VaultName = name
			if explained {
				m.Facts = FactsObjectOf(k, f)
			}
			return m
		}, func() {
			PrintCase(a, k, ch)
			if explained {
				explain(a, UnderLine, name, k, ch, f)
				PrintNext(a, UnderLine, k, ch, f)
			}
		})
	}
	in := prose.Mark(name != "", " in vault "+visible.Name(name))
	switch len(open) {
	case 0:
		a.Say("no request is open%s", in)
	case 1:
		next := newstext.WhoMayVeto(open[0], ch)
		if v.HasApproved(open[0]) {
			next = remedy.Stepf("you have approved it; %v%v", newstext.Veto(open[0], ch), newstext.HowToComplete(open[0]))
		}
		a.Say("1 request open%s; %v", in, next)
	default:
		a.Say("%s open%s; to veto one: %v; to approve one: %v",
			prose.Plural(len(open), "request"), in, remedy.Command{"guardian", "veto", "REQUEST"}, remedy.Command{"guardian", "approve", "REQUEST"})
	}
	return nil
}

// explain prints the facts and the claim, under the vault's name if there is one.
func explain(a *cli.App, indent, name string, k requests.Case, ch ledger.Charter, f visit.Facts) {
	if name != "" {
		a.Printf(indent+"Vault: %s\n", visible.Name(name))
	}
	PrintFacts(a, indent, k, ch, f)
	printClaim(a, indent, k)
}

// YesFlag adds --yes to a command that approves.
func YesFlag(c *cobra.Command, stance ledger.Stance, yes *bool) {
	if stance == ledger.Approve {
		c.Flags().BoolVar(yes, "yes", false, "approve without asking")
	}
}

// Signer is a guardian who has opened a vault.
type Signer struct {
	Visit *visit.Visit
	Key   ident.PrivateKey
	Yes   bool // approve without asking
}

// GiveOpinion shows what a request means, and approves or vetoes it.
func (s Signer) Opine(ctx context.Context, a *cli.App, k requests.Case, stance ledger.Stance) error {
	return VisitorsDocket(s.Visit, s.Key).GiveOpinion(ctx, a, k, stance, s.Yes)
}

// TakeBack takes a deletion back, and shows what it was.
func (s Signer) Undo(ctx context.Context, a *cli.App, k requests.Case) error {
	return VisitorsDocket(s.Visit, s.Key).TakeBack(ctx, a, k)
}

// GiveOpinion shows the facts before an approval. A veto is urgent and destroys nothing, so it does not wait for them.
func (d OpenDocket) GiveOpinion(ctx context.Context, a *cli.App, k requests.Case, stance ledger.Stance, yes bool) error {
	var f visit.Facts
	show := func() {
		f = d.Facts(ctx, k)[0]
		a.Annotate(func() { explain(a, "", d.name(), k, d.Charter, f) })
	}
	if stance == ledger.Approve {
		if err := askToApprove(ctx, a, k, show, yes); err != nil {
			return err
		}
	}
	kept, err := d.Opine(ctx, k, stance, d.key)
	if err != nil {
		return err
	}
	if stance == ledger.Veto {
		show()
	}
	k.Commits = f.Buckets.Going.Count
	printOpinion(a, k, d.Charter, opinionMessage{Request: k.ID(), Stance: stance, Members: kept, Facts: FactsObjectOf(k, f)})
	a.Annotate(func() {
		if now, err := d.Case(ctx, k.ID()); err == nil { // the opinion stands either way
			PrintNext(a, "", now, d.Charter, f)
			if now.State.Open() && stance == ledger.Approve {
				a.Say("until it is carried out, you can still stop it: %v", remedy.Command{"guardian", "veto", fmt.Sprintf("%.8s", k.ID())})
			}
		}
	})
	return nil
}

// askToApprove calls show, and on a terminal asks. The facts go where the question is, also if results are redirected.
func askToApprove(ctx context.Context, a *cli.App, k requests.Case, show func(), yes bool) error {
	if yes || !a.IsInteractive() {
		show()
		return nil
	}
	undo := a.Divert()
	show()
	undo()
	answer, err := a.AskLine(ctx, "Approve request "+k.ID()[:8]+"? Type yes to approve:")
	if err != nil || strings.EqualFold(answer, "yes") || strings.EqualFold(answer, "y") {
		return err
	}
	return exit.WithRemedy(errors.New("not approved; nothing was signed"), exit.Failed, remedy.Stepf("the request stays open; to stop it: %v",
		remedy.Command{"guardian", "veto", k.ID()[:8]}))
}

func (d OpenDocket) TakeBack(ctx context.Context, a *cli.App, k requests.Case) error {
	n, err := d.Undo(ctx, k, d.key)
	if err != nil {
		return err
	}
	k.State = ledger.StateUndone
	a.Annotate(func() { explain(a, "", d.name(), k, d.Charter, d.Facts(ctx, k)[0]) })
	printUndone(a, k, n)
	a.Annotate(func() { PrintNext(a, "", k, d.Charter, visit.Facts{}) })
	return nil
}
