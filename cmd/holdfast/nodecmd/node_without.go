package nodecmd

import (
	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
)

// withoutFlag lets an operator go on although a vault's members never answer, or never agree.
func withoutFlag(c *cobra.Command, vaults *[]string) {
	c.Flags().StringSliceVar(vaults, "without", nil, "leave out this abandoned or invented `VAULT`, although it may need the node; repeat for more")
}

func parseWithout(names []string) (vaults []ident.CID, err error) {
	for _, name := range names {
		vault, err := ident.ParseCID(name)
		if err != nil {
			return nil, exit.Usagef("--without needs a vault's whole ID, as holdfast node status --json shows it: %w", err)
		}
		vaults = append(vaults, vault)
	}
	return vaults, nil
}

// printWithout names the vaults that a verdict does not cover, and returns the words that qualify it.
func printWithout(a *cli.App, vaults []string) string {
	for _, vault := range vaults {
		a.Printf("vault %s: left out; it may still need this node\n", vault)
	}
	if len(vaults) == 0 {
		return ""
	}
	return ", apart from the " + prose.Plural(len(vaults), "vault") + " left out"
}
