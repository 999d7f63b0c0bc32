package nodecmd

import (
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/remedy"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/node/relocate"
	"holdfast/p2p"
	"holdfast/store/disk"
)

func nodeResume(a *cli.App) *cobra.Command {
	var dir, operator string
	var newVolume bool
	c := &cobra.Command{
		Use: "resume [--new-volume --operator FILE]", Short: "end a pause, or give a node a new, empty volume in place of a lost one", Args: cli.Exactly(0),
		Long: "Without --new-volume, ends the pause announced by holdfast node pause.\n\n" +
			"The node detects a remounted volume by itself. --new-volume replaces a permanently lost volume\n" +
			"with an empty one and creates a new vote key, because a node that has lost its ledger must not\n" +
			"vote with the old key again. Stop the node first.",
		Example: "  holdfast node resume\n  holdfast node resume --new-volume --operator operator.key",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := thisnode.NeedDir(dir); err != nil {
				return err
			}
			if !newVolume && operator == "" {
				return backFromPause(c.Context(), a, dir)
			}
			if !newVolume || operator == "" {
				return exit.Usagef("--new-volume and --operator must be given together; if the key is kept offline: holdfast node request --new-volume --out node.req")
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
			warnOfOldMachine(a, dir)
			if a.JSON {
				a.Emit(newVolumeMessage{Dir: dir, Node: cert.Node.String(), Serial: cert.Serial})
				return nil
			}
			a.Printf("node %s has a new, empty volume and a new vote key (certificate %d)\n", p2p.PeerID(cert.Node), cert.Serial)
			a.Say("on a new machine, the node may know only old addresses; run \"node address\" on another node, and give its line " +
				"to this one: holdfast network mend LINE")
			a.Say(hintStart)
			return nil
		},
	}
	thisnode.DirFlag(c, &dir)
	c.Flags().BoolVar(&newVolume, "new-volume", false, "replace a permanently lost volume with an empty one")
	c.Flags().StringVar(&operator, "operator", "", "the operator's key file")
	return c
}

func warnNewVote(a *cli.App) {
	a.Warn("the node has a new vote key, and votes in a vault again only once its owner has run holdfast vault change --renew --phrase-file KIT; ask each owner to do that")
}

// warnOfOldMachine names what a saved node.toml says of a machine that may be dead.
func warnOfOldMachine(a *cli.App, dir string) {
	c, err := nodeconfig.ReadConfig(dir)
	if err != nil {
		return
	}
	for _, v := range c.AllVolumes() {
		if v.Name == nodeconfig.MainVolume {
			continue
		}
		if _, away := disk.ReadMarker(v.Path); away != nil {
			a.Warn("volume %s is not at %s, and repair waits for it; mount its disk, or, if that is lost too, run: %s",
				v.Name, v.Path, remedy.RemoveVolume("", v.Name))
		}
	}
	if len(c.Listen) > 0 && len(relocate.FitListen(c.Listen)) == 0 {
		a.Warn("this machine cannot listen on %s; put its own address into `listen` in %s", strings.Join(c.Listen, ", "), filepath.Join(dir, nodeconfig.ConfigName))
	}
}
