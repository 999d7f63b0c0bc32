package networkcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/p2p/networkrpc"
)

// warnOfShutVaults is told what the inviter says of itself, before a new operator is admitted. On a terminal it asks.
func warnOfShutVaults(ctx context.Context, a *cli.App, inviter networkrpc.About) error {
	if inviter.Shut == 0 {
		return nil
	}
	which := fmt.Sprintf("%d of the network's %s", inviter.Shut, prose.Plural(int(inviter.Vaults), "vault"))
	if inviter.Vaults == 1 {
		which = "the network's vault"
	}
	const otherWays = "to give an existing operator another server, join with an invitation in its name and --operator FILE; to replace a server, run node move on it"
	const afterLoss = "if this machine replaces one whose keys are lost, join all the same, because new vaults can store here"
	a.Warn("%s cannot admit another operator beside the present ones without guardians, and would store nothing here; %s; %s", which, otherWays, afterLoss)
	if !a.IsInteractive() {
		return nil
	}
	answer, err := a.AskLine(ctx, "Join as a new operator all the same? [y/N]")
	if err != nil || strings.EqualFold(answer, "y") || strings.EqualFold(answer, "yes") {
		return err
	}
	return exit.WithHint(errors.New("declined; nothing was made, and the invitation is not used up"), exit.Failed, otherWays)
}
