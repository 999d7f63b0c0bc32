package main

import (
	"github.com/spf13/cobra"

	"holdfast/node"
	"holdfast/node/volume"
)

func nodeScrub(a *app) *cobra.Command {
	var dir string
	var now bool
	c := &cobra.Command{
		Use: "scrub --dir DIR [--now]", Short: "show how much of its volumes a node has verified, or start a pass now", Args: exactly(0),
		Example: "  holdfast node scrub --dir /srv/holdfast --now",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := needDir(dir); err != nil {
				return err
			}
			s, err := scrubStatus(c, dir, now)
			if err != nil {
				return err
			}
			if a.json {
				return a.emitStruct("node_scrub", s)
			}
			a.printScrub(s)
			if now {
				a.say("the scrub runs in the background; holdfast node scrub --dir %s shows its progress", dir)
			}
			return nil
		},
	}
	dirFlag(c, &dir)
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
