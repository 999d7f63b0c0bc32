package nodecmd

import (
	"errors"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/remedy"
	"holdfast/node/identity"
	"holdfast/p2p"
)

func nodeResume(a *cli.App) *cobra.Command {
	var dir, operator, savedKeys string
	var newVolume bool
	c := &cobra.Command{
		Use: "resume [--new-volume --operator FILE | --saved-keys FILE]", Short: "end a pause, replace a lost volume, or rebuild a lost node", Args: cli.Exactly(0),
		Long: "Without flags, ends the pause announced by holdfast node pause.\n\n" +
			"The node detects a remounted volume by itself. --new-volume replaces a permanently lost volume\n" +
			"with an empty one and creates a new vote key, because a node that has lost its ledger must not\n" +
			"vote with the old key again. Stop the node first.\n\n" +
			"On a new machine, --saved-keys rebuilds a lost node from the file of holdfast node save-keys. The node\n" +
			"likewise gets a new vote key. Never start the old machine's node again.",
		Example: "  holdfast node resume\n  holdfast node resume --new-volume --operator operator.key\n  holdfast node resume --saved-keys /media/stick/bakery.keys",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := thisnode.NeedDir(dir); err != nil {
				return err
			}
			if savedKeys != "" {
				return rebuildNode(c.Context(), a, dir, savedKeys)
			}
			if !newVolume && operator == "" {
				return backFromPause(c.Context(), a, dir)
			}
			if !newVolume || operator == "" {
				return exit.WithRemedy(errors.New("--new-volume and --operator must be given together"), exit.Usage,
					remedy.Stepf("if the key is kept offline: %v", remedy.Command{"node", "request", "--new-volume", "--out", "node.req"}))
			}
			key, name, err := a.OperatorKey(operator)
			if err != nil {
				return err
			}
			cert, err := identity.Renew(dir, key, name, a.Clock)
			if err != nil {
				return err
			}
			warnNewVote(a)
			thisnode.WarnOfOldMachine(a, dir)
			a.Report(newVolumeMessage{Dir: dir, Node: cert.Node.String(), Serial: cert.Serial}, func() {
				a.Printf("node %s has a new, empty volume and a new vote key (certificate %d)\n", p2p.PeerID(cert.Node), cert.Serial)
				a.Say("on a new machine, the node may know only old addresses; run \"node address\" on another node, and give its line to this one: %v",
					remedy.Command{"network", "mend", "LINE"})
				a.Say("%v", hintStart())
			})
			return nil
		},
	}
	thisnode.DirFlag(c, &dir)
	c.Flags().BoolVar(&newVolume, "new-volume", false, "replace a permanently lost volume with an empty one")
	c.Flags().StringVar(&operator, "operator", "", "the operator's key file")
	c.Flags().StringVar(&savedKeys, thisnode.SavedKeysFlag, "", "rebuild a lost node from this `file` of holdfast node save-keys")
	c.MarkFlagsMutuallyExclusive(thisnode.SavedKeysFlag, "new-volume")
	c.MarkFlagsMutuallyExclusive(thisnode.SavedKeysFlag, "operator")
	return c
}

func warnNewVote(a *cli.App) {
	a.Warn("the node has a new vote key, so ask the other operators to run %v; in a vault that does not follow its operators, it votes again only once its owner has run %v",
		remedy.Command{"network", "admit", "NAME"}, thisnode.HintRenew())
}
