package vaultcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/app/guardians"
	"holdfast/app/invite"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/health"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/seal"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/holders"
)

// guardianEdit reads the flags about guardians, apart from --replace-guardian.
func (f ChangeFlags) guardianEdit() (e guardians.Edit, err error) {
	switch partial := len(f.newGuardians)+len(f.replacedGuardians) > 0; {
	case len(f.guardians) > 0 && partial:
		return e, exit.Usagef("--guardian names all guardians, so it cannot be used with --add-guardian or --replace-guardian")
	case len(f.guardians) == 0 && !partial && f.threshold != 0:
		return e, exit.Usagef("--threshold needs --guardian for every guardian: all shares are created again")
	}
	if e.All, err = guarding.GuardiansOf(f.guardians); err == nil {
		e.Add, err = guarding.GuardiansOf(f.newGuardians)
	}
	e.Threshold = f.threshold
	return e, err
}

// successors returns the replacements that --replace-guardian names, apart from completed ones. It invites each successor
// who has no verified key yet, and fails as waiting until all have one. That needs no kit.
func successors(ctx context.Context, a *cli.App, pairs []string) (all []guardians.Replacement, err error) {
	if len(pairs) == 0 {
		return nil, nil
	}
	m, err := guarding.Machine(a)
	if err != nil {
		return nil, err
	}
	s, _, err := a.Synced(ctx)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	var old, refs, awaited []string
	for _, pair := range pairs {
		name, ref, other := strings.Cut(pair, "=")
		if !other {
			ref = name
		}
		if p, err := guarding.GuardiansOf([]string{ref}); err == nil && guardians.HasReplaced(s, p[0].Key, typed.Name(name)) {
			a.Say("nothing is left to do: %s is already replaced; if the new key is lost too, first run: %v",
				name, remedy.Command{"guardian", "invite", p[0].Name, "--again"})
			continue
		}
		old, refs = append(old, typed.Name(name)), append(refs, ref)
	}
	if len(old) == 0 {
		return nil, nil
	}
	if err := guardians.CanReplace(m, s.Replica.Charter(), old...); err != nil {
		return nil, explainGuardians(err)
	}
	for i, ref := range refs {
		if ref != old[i] && guarding.IsPath(ref) {
			continue
		}
		if why, err := awaitSuccessor(ctx, a, m, s, ref); err != nil {
			return nil, err
		} else if !why.IsZero() {
			awaited = append(awaited, a.Sprintf("%v", why))
		}
	}
	if len(awaited) > 0 {
		return nil, exit.WithHint(cli.Waiting{Err: errors.New(strings.Join(awaited, "; "))}, exit.Forbidden, "then run the same command again")
	}
	people, err := guarding.GuardiansOf(refs)
	for i, p := range people {
		all = append(all, guardians.Replacement{Old: old[i], New: p})
	}
	return all, err
}

// awaitSuccessor takes an invitation as far as it can go now. It returns what is missing; empty once it is verified.
func awaitSuccessor(ctx context.Context, a *cli.App, m invite.Machine, s *vault.Session, name string) (remedy.Remedy, error) {
	i, err := guardians.InviteSuccessor(ctx, m, s, name)
	if err != nil {
		return remedy.Remedy{}, guarding.Explain(err, guarding.InviteAgain(name))
	}
	switch guarding.WarnOfNodes(a, i.Progress); {
	case i.State == invite.Verified:
		return remedy.Remedy{}, nil
	case i.State == invite.Waiting:
		guarding.PrintLine(a, i)
		return remedy.Stepf("send this line to %s, who has until %s to run: %v", i.Name, typed.FormatTime(i.Expires), remedy.Command{"guardian", "accept", "CODE"}), nil
	case !a.IsInteractive():
		return guarding.Standing(i), nil
	}
	_, err = guarding.Verify(ctx, a, m, name, "")
	return remedy.Remedy{}, err
}

// changeGuardians makes a change with new guardians, and says what has become of it.
func changeGuardians(ctx context.Context, a *cli.App, s *vault.Session, words seal.Entropy, e guardians.Edit, c charters.Change, yes bool) error {
	m, err := guarding.Machine(a)
	if err != nil {
		return err
	}
	var r guardians.Result
	err = ReportOn(ctx, a, s, yes, func() (_ charters.Changed, err error) {
		if r, err = guardians.Change(ctx, m, s, words, e, c); r.Untold != nil {
			guarding.WarnUntold(a, r.Untold)
		}
		return r.Changed, explainGuardians(err)
	})
	if len(e.Replace) == 0 || !errors.Is(err, charters.ErrWaits) {
		return err
	}
	k, unknown := s.Requests.Case(ctx, r.Request.Hex())
	n := k.Next(s.Replica.Charter())
	if unknown != nil || n.Step != requests.StepApprovals {
		return err
	}
	others := slices.DeleteFunc(n.Undecided, func(name string) bool {
		return slices.ContainsFunc(e.Replace, func(r guardians.Replacement) bool { return typed.Place(r.Old) == typed.Place(name) })
	})
	return exit.WithRemedy(err, exit.Forbidden,
		remedy.Stepf("ask %s to compare the new key with its owner, and to run: %v; then run the same command again, which says when it is due",
			prose.Some(others), remedy.Command{"guardian", "approve", fmt.Sprintf("%.8s", k.ID())}),
		remedy.Stepf("if too few can approve: %v", health.HintMove()))
}

// explainGuardians adds the way on to a refused edit of the guardians.
func explainGuardians(err error) error {
	taken, few := new(guardians.NameTakenError), new(guardians.TooFewError)
	switch {
	case errors.As(err, &taken):
		return exit.WithRemedy(err, exit.Usage, remedy.Stepf("if that key is lost: %v (with a file, --replace-guardian NAME=FILE.pub); for another person, choose another name",
			guarding.ReplaceCommand(taken.Name)))
	case errors.As(err, &few):
		move := health.HintMove()
		for _, name := range slices.Concat(few.Lost, few.Left) {
			move = move.With("--guardian", name)
		}
		return exit.WithRemedy(err, exit.Forbidden,
			remedy.Stepf("only a new vault helps: run %v for each lost key, verify it, and then: %v", remedy.Command{"guardian", "invite", "NAME", "--again"}, move),
			remedy.Stepf("name all new guardians instead: %v", remedy.Command{"vault", "change", "--guardian", "NAME", "--phrase-file", "KIT"}).When("if the old key can still approve"))
	case errors.Is(err, guardians.ErrNoGuardian), errors.Is(err, guardians.ErrServes):
		return exit.WithRemedy(err, exit.Usage, remedy.Stepf("%v shows the guardians", remedy.Command{"guardian", "list"}))
	case errors.Is(err, invite.ErrUnnoted):
		return guarding.Explain(err, remedy.Remedy{})
	}
	return err
}

// sayAfterAppointment names the change that has waited for the first guardians, while the owner has the kit at hand.
func sayAfterAppointment(ctx context.Context, a *cli.App, s *vault.Session) {
	for _, n := range health.NoticesOf(s.Inspector.Ends(ctx)) {
		if n[0].Kind == holders.EndDeparture {
			a.Say("step 2 of 3 is done; keep the kit at hand for step 3: %v", n.Line(s.Replica.Charter()))
		}
	}
}
