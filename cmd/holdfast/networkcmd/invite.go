package networkcmd

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"holdfast/app/messages"
	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/node/participants"
)

func networkInvite(a *cli.App) *cobra.Command {
	var dir, quota, expires string
	var merchant, withdraw bool
	var open opening
	c := &cobra.Command{
		Use: "invite NAME", Short: "print an invitation for a new participant", Args: cli.Exactly(1),
		Long: "Prints one line to send. It admits one participant, under this name, and anyone who has it can use\n" +
			"it. This node must run when it is used. An operator gives disk space, invites, votes on removals and\n" +
			"may store any amount. With --merchant, the participant runs no node, and stores up to its quota.",
		Example: "  holdfast network invite books\n  holdfast network invite kiosk --merchant --quota 50GB --expires 2d\n" +
			"  holdfast network invite kiosk --withdraw",
		RunE: func(c *cobra.Command, args []string) error {
			if withdraw {
				return withdrawInvitations(c.Context(), a, dir, args[0])
			}
			t, err := termsOf(args[0], merchant, quota, expires)
			if err != nil {
				return err
			}
			if err := open.apply(c.Context(), a); err != nil {
				return err
			}
			s, err := speakerOf(c.Context(), dir)
			if err != nil {
				return err
			}
			inv, err := s.Invite(c.Context(), t)
			if err != nil {
				return orderRefused(s, err)
			}
			printInvitation(a, s, t, inv)
			if !t.Merchant && !isLoneStore(s) {
				sayWhoAdmits(c.Context(), a, s, t.Name)
			}
			return a.Written(nil, remedy.Stepf("free disk space and run the same command again"))
		},
	}
	thisnode.DirFlag(c, &dir)
	open.flags(c)
	c.Flags().BoolVar(&merchant, "merchant", false, "invite a participant that stores, and runs no node")
	cli.SizeFlag(c.Flags(), &quota, "quota", "", "with --merchant: how much it may store on each node, such as 50GB (default: no limit)")
	c.Flags().StringVar(&expires, "expires", "7d", "how long the invitation lasts, such as 2d, or its last day")
	c.Flags().BoolVar(&withdraw, "withdraw", false, "withdraw this node's unused invitations for the name, and make no new one")
	return c
}

func termsOf(name string, merchant bool, quota, expires string) (t participants.Terms, err error) {
	t = participants.Terms{Name: typed.Name(name), Merchant: merchant}
	if err := cli.PlainName("NAME", t.Name); err != nil {
		return t, err
	}
	if t.Life, err = cli.ParseLife(expires, time.Now()); err != nil {
		return t, err
	}
	if t.Life <= 0 {
		return t, exit.BadValue("expires", fmt.Errorf("%s leaves no time to use the invitation", expires))
	}
	if quota == "" {
		return t, nil
	}
	if !merchant {
		return t, exit.Usagef("--quota needs --merchant: operators have no quota")
	}
	if t.Quota, err = cli.ParseQuota(quota); err == nil && t.Quota == 0 {
		err = exit.BadValue("quota", fmt.Errorf("%s would let the merchant store nothing; for no limit, leave the flag out", quota))
	}
	return t, err
}

func printInvitation(a *cli.App, s site.Site, t participants.Terms, inv site.Invitation) {
	a.Reportf(messages.Invitation{Code: inv.Line, Name: t.Name, Merchant: t.Merchant, Quota: t.Quota, Expires: cli.Time(inv.Expires), Scope: string(inv.Scope)},
		"%s\n", inv.Line)
	switch {
	case warnOfStoreScope(a, s, inv.Scope):
	case inv.Scope == site.Machine:
		a.WarnAs(messages.WarnOnlyThisMachine, "the invitation works only on this machine: the node listens on loopback; change listen in node.toml, restart the node, and invite again")
	case inv.Shut:
		a.WarnAs(messages.WarnNodeUnreached, "other nodes cannot reach this one, so the invitation will probably fail; run %v, or ask another operator to invite",
			remedy.Command{"node", "doctor"})
	case inv.Scope == site.Local:
		a.WarnAs(messages.WarnOnlyLocalNetwork, "the invitation works only in this local network or VPN: the node has no public address and no relay with one; "+
			"for others, forward its port, set announce in node.toml, restart the node, and invite again")
	}
	if t.Merchant && t.Quota == 0 {
		a.WarnAs(messages.WarnNoQuota, "without --quota, this merchant may fill all nodes")
	}
	for _, p := range inv.SameName {
		a.WarnAs(messages.WarnNameTaken, "%s takes part already%s; if its keys are lost, let the new one claim its vaults, and then run: %v",
			p.Name, prose.Mark(p.Operator, "; another server of it joins with --operator FILE, and a lost node comes back without an invitation by holdfast node resume --saved-keys FILE"), remedy.Command{"network", "remove", p.Fingerprint()})
	}
	a.Say("send this line to %s alone; it works once, until %s, while this node runs", t.Name, typed.FormatTime(inv.Expires))
	a.Say("they run: %v", remedy.Command{"network", "join", "CODE"}.WithIf(!t.Merchant, "--offer", "500GB"))
	if !t.Merchant && isLoneStore(s) {
		a.Say("a network needs three others; one friend can keep a whole copy instead, with %v", remedy.Command{"offsite", "keep", "DIR", "--offer", "SIZE"})
	}
}
