package vaultcmd

import (
	"context"
	"errors"
	"fmt"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health/newstext"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/ledger"
	"holdfast/p2p/network/pass"
	"holdfast/vault"
	"holdfast/vault/charters"
)

const (
	strictHoldsHelp = "how far ahead a strict hold may end, such as 10y; at most 30y"
	guardedHelp     = "require the guardians' approval for each operator that the kit brings in, but not for those that a quorum of operators admits"
)

// versionHint adds the next step to the errors of a charter's version.
func versionHint(err error) error {
	switch {
	case errors.Is(err, charters.ErrNoApprovers):
		return exit.WithHint(err, exit.Usage, "name the guardians as well: --guardian FILE.pub --guardian FILE.pub")
	case errors.Is(err, charters.ErrVersionOne):
		return exit.WithHint(err, exit.Forbidden, "run the same command with --upgrade")
	case errors.Is(err, charters.ErrCannotFollow):
		return exit.WithHint(err, exit.Usage, "run the same command with --absent-after 0")
	case errors.Is(err, charters.ErrNotFollowing):
		return exit.WithHint(err, exit.Usage, "add --follow-network to the command")
	case errors.Is(err, charters.ErrOldGuardian):
		return exit.WithRemedy(err, exit.Forbidden, remedy.Stepf("each of them updates holdfast and runs %v; then run the same command again", remedy.Command{"guardian", "confirm"}))
	case errors.Is(err, charters.ErrOldDevice):
		return exit.WithRemedy(err, exit.Forbidden,
			remedy.Stepf("update holdfast on each of them and make a backup there, then run the same command again; %v removes a device that is gone",
				remedy.Command{"vault", "device", "revoke", "NAME", "--phrase-file", "KIT"}))
	case errors.Is(err, charters.ErrOldProgram):
		return cli.OrReplace(err, exit.Forbidden, "ask their operators to update holdfast, then run the same command again; "+remedy.Here+", or --remove-operator, takes an operator out of the vault")
	}
	return err
}

// createHint is versionHint for a vault that does not exist yet, so that no operator can be replaced.
func createHint(err error) error {
	if errors.Is(err, charters.ErrOldProgram) {
		return exit.WithHint(err, exit.Forbidden, "ask their operators to update holdfast, or run the same command with --absent-after 0")
	}
	return versionHint(err)
}

// waitHint says who must do what before a pending change passes.
func waitHint(ctx context.Context, s *vault.Session, err error, out charters.Changed) error {
	if !errors.Is(err, charters.ErrWaits) {
		return err
	}
	k, unknown := s.Requests.Case(ctx, out.Request.Hex())
	if unknown != nil || !k.State.Open() || k.Request.Rescues() && s.Replica.Voters().MayLose() < 0 { // that failure lists the ways on
		return err
	}
	err = cli.Waiting{Err: err, Text: fmt.Sprintf("the change is pending: request %.8s; %s", k.ID(), newstext.WaitsFor(k, s.Replica.Charter()))}
	switch due, cools := k.CoolsUntil(s.Replica.Charter()); {
	case cools && k.State == ledger.StateCooling && out.Needs != ledger.NeedsCooling:
		return exit.WithRemedy(err, exit.Forbidden, remedy.Stepf("run the same command again on %s; %v", typed.FormatTime(due), newstext.Veto(k, s.Replica.Charter())))
	case out.Needs == ledger.NeedsCooling:
		return exit.WithRemedy(err, exit.Forbidden,
			remedy.Stepf("run the same command again after the cooling-off, or as soon as each guardian has updated holdfast and run: %v",
				remedy.Command{"guardian", "confirm", "--key", "FILE", "--vault", out.Charter.ID().String(), "--bootstrap", "ADDR"}))
	case out.Needs == ledger.NeedsApprovals:
		who := fmt.Sprintf("%d guardians have", out.Charter.Threshold)
		if missing := k.Next(s.Replica.Charter()).Missing; missing > 0 && len(k.Approvals) > 0 {
			who = prose.Plural(missing, "more guardian") + prose.Mark(missing == 1, " has") + prose.Mark(missing > 1, " have")
		}
		return exit.WithRemedy(err, exit.Forbidden,
			remedy.Stepf("run the same command again as soon as %s run: %v",
				who, remedy.Command{"guardian", "approve", fmt.Sprintf("%.8s", out.Request.Hex()), "--key", "FILE", "--vault", out.Charter.ID().String(), "--bootstrap", "ADDR"}))
	}
	return exit.WithRemedy(err, exit.Forbidden, remedy.Stepf("run the same command again when the request has passed; %v", newstext.WhoMayVeto(k, s.Replica.Charter())))
}

// versionSettings says in one line which version a charter has, and what it sets.
func versionSettings(a *cli.App, c ledger.Charter) remedy.Remedy {
	name := a.Column("charter version", "rules of version")
	if !c.Upgraded() {
		return remedy.Stepf("%s 1: no holds and no guarded membership; to get them: %v", name, remedy.Command{"vault", "change", "--upgrade", "--phrase-file", "KIT"})
	}
	guarded := "off"
	if c.GuardedMembers {
		guarded = "on"
	}
	return remedy.Stepf("%s %d   %s   guarded membership is %s", name, c.V, newstext.StrictHoldsText(c), guarded)
}

// printFollowing says whom a vault that follows its operators may take in.
func printFollowing(a *cli.App, s *vault.Session) {
	c := s.Replica.Charter()
	if !c.Follows() {
		return
	}
	a.PrintSentence(newstext.FollowText(c))
	for _, s := range c.Candidates {
		a.Printf("  candidate %-13s operator %s   zone %s\n", visible.Name(s.Name), prose.Short(s.Operator.String()), visible.Name(s.Zone))
	}
	for _, o := range c.Declined {
		name := listedName(s, o)
		a.Printf("  declined operator %s%s\n", prose.Short(o.String()), prose.Mark(name != "", "   "+visible.Name(name)))
	}
}

// listedName returns an operator's name in the list that this machine has saved; empty if it has none.
func listedName(s *vault.Session, operator ident.PublicKey) string {
	n, err := pass.Open(s.Replica.Home.Dir)
	if err != nil || n.List == nil {
		return ""
	}
	p, _ := n.List.Participant(operator)
	return p.Name
}

// refreshFollowing asks for newer rules where the members change them without this machine.
func refreshFollowing(ctx context.Context, a *cli.App, s *vault.Session) {
	if !s.Replica.Charter().Follows() {
		return
	}
	if _, err := s.Replica.Sync(ctx); err != nil {
		a.Warn("these rules may be out of date: %v", err)
	}
}
