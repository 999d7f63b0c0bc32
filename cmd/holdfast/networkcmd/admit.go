package networkcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/app/messages"
	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/ledger"
	"holdfast/node"
	"holdfast/node/admission"
)

type admitCommand struct {
	*cli.App
	dir, fingerprint string
	yes, withdraw    bool
}

func networkAdmit(a *cli.App) *cobra.Command {
	c := admitCommand{App: a}
	cmd := &cobra.Command{
		Use: "admit NAME", Short: "let another operator's server into the vaults that follow their operators", Args: cli.Exactly(1),
		Long: "Records that you vouch for a server. Once a quorum of a vault's members has admitted it, it may hold\n" +
			"shards of that vault, and later get a vote. No owner has to do anything. Compare the fingerprint with\n" +
			"the one that its operator reads to you, and make sure that this person runs no other operator here.\n" +
			"A rebuilt node and a new zone need a new admission. An operator's further server holds shards without\n" +
			"one; admitting it moves that operator's vote to it. In an open network, NAME is the operator's key.",
		Example: "  holdfast network admit books\n  holdfast network admit books --fingerprint m3xa-7kq2-d5vb-r6ne-w4tc\n" +
			"  holdfast network admit books --withdraw",
		RunE: func(cmd *cobra.Command, args []string) error { return c.run(cmd.Context(), typed.Plain(args[0])) },
	}
	thisnode.DirFlag(cmd, &c.dir)
	cmd.Flags().StringVar(&c.fingerprint, "fingerprint", "", "admit only the server with this fingerprint, and do not ask")
	cmd.Flags().BoolVar(&c.yes, "yes", false, "do not ask; a name that has had another server needs --fingerprint")
	cmd.Flags().BoolVar(&c.withdraw, "withdraw", false, "take this operator's admission back")
	cmd.MarkFlagsMutuallyExclusive("withdraw", "fingerprint")
	return cmd
}

func (c *admitCommand) run(ctx context.Context, ref string) error {
	here, err := siteOf(c.dir)
	if err != nil {
		return err
	}
	if c.withdraw {
		return c.takeBack(here, ref)
	}
	found, err := node.FindServer(ctx, here.Dir, ref, c.fingerprint)
	if errors.Is(err, admission.ErrNoServer) {
		return exit.WithRemedy(err, exit.Network, remedy.Stepf("run the same command again when its node runs; %v shows that", remedy.Command{"network", "status"}))
	}
	if errors.Is(err, admission.ErrSeveral) {
		return exit.WithRemedy(err, exit.Usage, remedy.Stepf("they all may hold shards already; only to move that operator's vote to one of them, run: %v", admitByFingerprint(ref)))
	}
	if err != nil {
		return orderRefused(here, err)
	}
	if err := c.confirm(ctx, here, ref, found); err != nil {
		return err
	}
	admit := admission.Admit
	if found.Outdated {
		admit = admission.AdmitAnew
	}
	if err := admit(here.Dir, found.Server, time.Now()); err != nil {
		return err
	}
	c.printAdmitted(ctx, here, found.Server)
	return nil
}

func admitByFingerprint(ref string) remedy.Command {
	return remedy.Command{"network", "admit", ref, "--fingerprint", "FINGERPRINT"}
}

// confirm returns nil if the operator means this very server.
func (c *admitCommand) confirm(ctx context.Context, here site.Site, ref string, found node.Found) error {
	name, operator := visible.Name(found.Server.Name), found.Server.Operator
	book, err := admission.Read(here.Dir)
	if err != nil {
		return err
	}
	isRepeated := slices.Contains(book.Told().Admitted, found.Server) && !found.Outdated
	isOperators := admission.SameFingerprint(c.fingerprint, operator.Short()) || c.fingerprint == operator.String()
	withFingerprint := remedy.Stepf("ask %s for its server's fingerprint, five groups of four characters that %v shows there, and run: %v",
		name, remedy.Command{"network", "status"}, admitByFingerprint(ref))
	switch {
	case isOperators:
		return exit.WithRemedy(fmt.Errorf("%s is not admitted: that is the operator's fingerprint, and its server has its own", name), exit.Usage, withFingerprint)
	case c.fingerprint != "" && !admission.SameFingerprint(c.fingerprint, found.Server.Fingerprint()):
		return exit.WithHint(fmt.Errorf("%s is not admitted: its server has another fingerprint", name), exit.Forbidden,
			"have the fingerprint read to you again, and check that this server runs; if it still differs, another server answers under that name")
	case c.fingerprint != "", isRepeated:
		return nil
	case c.yes && found.HadAnother:
		return exit.WithRemedy(fmt.Errorf("%s is not admitted: that name has had another server, so --yes is not enough", name), exit.Usage, withFingerprint)
	case c.yes:
		return nil
	case !c.IsInteractive():
		return exit.WithRemedy(fmt.Errorf("%s is not admitted: its fingerprint is not confirmed", name), exit.Usage, withFingerprint)
	}
	return c.ask(ctx, found)
}

func (c *admitCommand) ask(ctx context.Context, found node.Found) error {
	name := visible.Name(found.Server.Name)
	cli.Writef(c.Err, "The server of %s has the fingerprint %s.\n", name, found.Server.Fingerprint())
	cli.Writef(c.Err, "It is in the zone %s.\n", visible.Name(found.Server.Zone))
	if found.HadAnother {
		cli.Writef(c.Err, "That name has had another server, and would now vote with this one. Whoever has its saved keys can build one.\n")
	}
	cli.Writef(c.Err, "Have %s read it to you, from \"holdfast network status\" on that machine.\n", name)
	answer, err := c.AskLine(ctx, "Is it the same, and is this a separate person from all other operators? [y/N]")
	if err != nil {
		return err
	}
	if answer = strings.ToLower(answer); answer == "y" || answer == "yes" {
		return nil
	}
	return exit.WithHint(fmt.Errorf("%s is not admitted, because you did not answer yes", name), exit.Failed, "run the same command again when you have compared the fingerprint")
}

func (c *admitCommand) printAdmitted(ctx context.Context, here site.Site, s ledger.Server) {
	overview, err := here.Admissions(ctx)
	w, waits := overview.Of(s.Operator)
	c.Report(messages.Admission{Server: serverJSON(s), Needed: w.Needed, Missing: operatorsJSON(w.Missing)}, func() {
		c.Printf("admitted %s, fingerprint %s, zone %s\n", visible.Name(s.Name), s.Fingerprint(), visible.Name(s.Zone))
		switch {
		case err != nil:
			c.Say("%v shows whose admission is still missing", remedy.Command{"network", "status"})
		case waits && w.Lacking > 0:
			c.Say("%s; the command is: %v", w.Text(), admitLine(w))
		case waits:
			c.Say("%s", w.Text())
		case !overview.Following:
			c.Say("no vault here follows its operators yet; an owner allows that with: %v",
				remedy.Command{"vault", "change", "--absent-after", "30d", "--phrase-file", "KIT"})
		}
	})
}

func (c *admitCommand) takeBack(here site.Site, ref string) error {
	book, err := admission.Read(here.Dir)
	if err != nil {
		return err
	}
	s, err := book.Find(ref)
	if err != nil {
		return err
	}
	if err := admission.Withdraw(here.Dir, s.Operator); err != nil {
		return err
	}
	c.Report(messages.Admission{Server: serverJSON(s), Withdrawn: true, Missing: operatorsJSON(nil)}, func() {
		c.Printf("withdrew the admission of %s\n", visible.Name(s.Name))
		c.Say("a vault that has already taken it in keeps it, unless a quorum removes it from the network for good")
	})
	return nil
}
