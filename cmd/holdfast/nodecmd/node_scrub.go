package nodecmd

import (
	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/node/volume"
)

func nodeScrub(a *cli.App) *cobra.Command {
	var dir string
	var now bool
	c := &cobra.Command{
		Use: "scrub [--now]", Short: "show how much of its volumes a node has verified, or start a pass now", Args: cli.Exactly(0),
		Example: "  holdfast node scrub --now",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := thisnode.NeedDir(dir); err != nil {
				return err
			}
			s, err := scrubStatus(c, dir, now)
			if err != nil {
				return err
			}
			a.Report(scrubMessage{s}, func() {
				printScrub(a, s)
				if now {
					a.Say("the scrub runs in the background; %v shows its progress", remedy.Command{"node", "scrub"})
				}
			})
			return nil
		},
	}
	thisnode.DirFlag(c, &dir)
	c.Flags().BoolVar(&now, "now", false, "start verifying all shards now")
	return c
}

func scrubStatus(c *cobra.Command, dir string, now bool) (volume.ScrubStatus, error) {
	if now {
		return node.Scrub(c.Context(), dir)
	}
	s, err := node.Ask(c.Context(), dir)
	return s.Scrub, err
}
