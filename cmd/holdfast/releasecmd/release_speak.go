package releasecmd

import (
	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
)

func releaseOpine(a *cli.App, stance ledger.Stance) *cobra.Command {
	var f access.VisitorFlags
	var yes bool
	c := &cobra.Command{
		Use: string(stance) + " REQUEST", Short: deleting.ShortOf(stance), Args: cli.Exactly(1),
		Long:    deleting.LongOf(stance),
		Example: "  holdfast release " + string(stance) + " 1a2b3c4d --key anna.key",
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.CheckSigner(); err != nil {
				return err
			}
			return atCase(c.Context(), a, f, args[0], func(d deleting.OpenDocket, k requests.Case) error {
				return d.WhoHasSay(d.GiveOpinion(c.Context(), a, k, stance, yes), k, stance)
			})
		},
	}
	f.Add(c)
	deleting.YesFlag(c, stance, &yes)
	return c
}

func releaseUndo(a *cli.App) *cobra.Command {
	var f access.VisitorFlags
	c := &cobra.Command{
		Use: "undo REQUEST", Short: "undo a deletion while the data is still in the trash", Args: cli.Exactly(1),
		Long: "Asks the members to undo a deletion. The owner, a guardian or a device with full rights can do\n" +
			"this until the trash period ends. The snapshots are back once a quorum has agreed.",
		Example: "  holdfast release undo 1a2b3c4d\n  holdfast release undo 1a2b3c4d --key anna.key",
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.CheckSigner(); err != nil {
				return err
			}
			return atCase(c.Context(), a, f, args[0], func(d deleting.OpenDocket, k requests.Case) error {
				return deleting.WhoMayUndo(d.TakeBack(c.Context(), a, k))
			})
		},
	}
	f.Add(c)
	return c
}
