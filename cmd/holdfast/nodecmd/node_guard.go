package nodecmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/app/leaving"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/node/drain"
)

// backupsGuard stands before the commands after which a node takes no new shards.
type backupsGuard struct{ force bool }

func (g *backupsGuard) flag(c *cobra.Command) {
	c.Flags().BoolVar(&g.force, "force", false, "go on even if the backups of a vault stop")
}

// check refuses if a vault's backups would stop. With force it only says so.
func (g *backupsGuard) check(ctx context.Context, a *cli.App, dir string, without []ident.CID) error {
	// A node that does not serve takes no shards already, so a repeated command asks nothing.
	s, err := node.Ask(ctx, dir)
	if err != nil || slices.Contains([]string{node.StateDraining, node.StateAway, node.StatePaused}, s.State) {
		return ctx.Err()
	}
	report, err := node.CanStop(ctx, dir, without)
	if err != nil {
		a.Warn("the node cannot tell whether backups go on without it: %v", err)
		return ctx.Err()
	}
	stopped := slices.DeleteFunc(report.Vaults, func(v drain.StopVault) bool { return !v.LastTaker })
	if len(stopped) == 0 {
		return nil
	}
	harm := describeStop(stopped, leaving.OwnersOf(ctx, dir))
	if g.force {
		a.Warn("%s", harm)
		return nil
	}
	return exit.WithRemedy(errors.New(harm+"; nothing was changed"), exit.CannotStop,
		remedy.Stepf("wait until the others are back, or another operator is admitted; to go on all the same, add --force"))
}

func describeStop(stopped []drain.StopVault, owners leaving.Owners) string {
	which := prose.Plural(len(stopped), "vault")
	if len(stopped) == 1 {
		which = "the " + vaultName(stopped[0].Vault, owners)
	}
	var others []string
	for _, v := range stopped {
		others = append(others, v.Leaving...)
	}
	others = slices.Compact(slices.Sorted(slices.Values(others)))
	return fmt.Sprintf("the backups of %s stop without this node, because too few other operators take new data%s",
		which, prose.Mark(len(others) > 0, " (leaving or away: "+prose.Some(others)+")"))
}
