package networkcmd

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/remedy"
	"holdfast/node/participants"
	"holdfast/p2p/network"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/networkrpc"
)

func networkJoin(a *cli.App) *cobra.Command {
	var o offerFlags
	c := &cobra.Command{
		Use: "join CODE [--offer SIZE]", Short: "join a closed network with an invitation", Args: cobra.ArbitraryArgs,
		Long: "CODE is the line that an operator has sent you, a file that holds it, or - for standard input. Line\n" +
			"breaks and a mail's quoting do no harm. Without CODE, the command asks for it.\n\n" +
			"An operator's invitation makes an operator key, a node and a service that survives a reboot, and\n" +
			"starts the node. An invitation made with --merchant needs no --offer, and makes no node. The command can be\n" +
			"repeated after an interruption.",
		Example: "  holdfast network join CODE --offer 500GB\n  holdfast network join mail.txt --offer 2TB --dir /mnt/disk/node\n" +
			"  holdfast network join CODE --offer 500GB --operator operator.key",
		RunE: func(c *cobra.Command, args []string) error {
			s, err := siteOf(o.dir)
			if err != nil {
				return err
			}
			inv, err := readInvitation(c.Context(), a, args)
			if err != nil {
				return err
			}
			return runJoin(c.Context(), a, s, inv, &o)
		},
	}
	o.add(c)
	return c
}

func readInvitation(ctx context.Context, a *cli.App, args []string) (inv invitation.Network, err error) {
	e, err := readLine(ctx, a, args, "paste the invitation and press Enter")
	if err != nil {
		return inv, err
	}
	return e.Network()
}

func readLine(ctx context.Context, a *cli.App, args []string, prompt string) (e invitation.Envelope, err error) {
	if (len(args) == 0 || len(args) == 1 && args[0] == "-") && a.CanAsk() {
		err = a.AskHidden(ctx, prompt, func(text string) (err error) {
			e, err = invitation.Open([]byte(text))
			return err
		})
	} else {
		e, err = invitation.Read(args, a.In)
	}
	if err != nil {
		return e, exit.Unreadable(err)
	}
	return e, nil
}

func runJoin(ctx context.Context, a *cli.App, s site.Site, inv invitation.Network, o *offerFlags) (err error) {
	var offer site.Offer
	if inv.Kind != invitation.Merchant {
		if offer, err = o.read(ctx, a, inv.Network); err != nil {
			return err
		}
		offer.Approve = func(inviter networkrpc.About) error { return warnOfShutVaults(ctx, a, inviter) }
	}
	e, err := s.Join(ctx, inv, offer)
	switch {
	case errors.Is(err, network.ErrRemoved):
		return exit.WithHint(err, exit.NoRight, "ask for a new invitation; an operator first moves its old key file away, and names a new folder with --dir")
	case errors.Is(err, participants.ErrUnfinished):
		return exit.WithHint(err, exit.Network, "run the same command again, and keep the node's folder: the invitation may now work only with its keys")
	case e.List == nil:
		return refused(err)
	case inv.Kind == invitation.Merchant && o.size != "":
		a.Warn("this is a merchant's invitation, so --offer is not used and no node is made")
	}
	printEntered(a, joinedKind, e, o)
	if err := errors.Join(err, o.finishMail(a, e)); err != nil {
		return err
	}
	if replacesOperator(e) {
		a.Say("the network has an earlier %s, which the operators remove if its node is lost for good. %s", e.Self.Name, thisnode.CostOfJoining)
	}
	if e.Self.Operator {
		sayAwaited(ctx, a, s, e.Self.Key)
	}
	if !sayUnclaimed(a, e.List, e.Self.Key) {
		a.Say("next: %vholdfast network status; to back up this machine: %v", startFirst(e), remedy.Command{"setup", "PATH"})
	}
	return nil
}

// replacesOperator reports whether a new operator has the name of one that is still in the network.
func replacesOperator(e site.Entered) bool {
	isEarlier := func(p network.Participant) bool { return p.Key != e.Self.Key && p.Votes() }
	return e.Self.Operator && slices.ContainsFunc(e.List.Named(e.Self.Name), isEarlier)
}
