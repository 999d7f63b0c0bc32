package bucketcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/bucket/locked"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/remedy"
	"holdfast/vault/datakind"
)

func lockedCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "locked [NAME]", Short: "list the versions that object lock protects", Args: cli.Between(0, 1),
		Long: "Lists the locked versions of one bucket, or of all, and needs no gateway. A version is current, hidden\n" +
			"below a delete marker or a newer version, unlocked although a hold shows a stronger lock, or dropped\n" +
			"from its bucket and kept only by a hold.",
		Example:           "  holdfast bucket locked\n  holdfast bucket locked tax --json",
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) (err error) {
			name := ""
			if len(args) > 0 {
				if name, err = bucketName(args[0]); err != nil {
					return err
				}
			}
			return listLocked(c.Context(), a, name)
		},
	}
}

func listLocked(ctx context.Context, a *cli.App, name string) error {
	s, st, err := a.SyncedToRead(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	t, set, err := snaps.OpenLocked(ctx, s, st)
	if err != nil {
		return err
	}
	defer t.Close()
	n, err := snaps.PrintLocked(ctx, a, set, name)
	if err != nil {
		return err
	}
	away := n[locked.Hidden] + n[locked.Unlocked] + n[locked.Dropped]
	a.Say("%s", datakind.LockedVersions.Count(away+n[locked.Current]))
	if away > 0 {
		a.Say("to put them back: %v", remedy.Command{"bucket", "put-back", cmp.Or(name, "NAME")})
		a.Say("to get them as files: %v", remedy.Command{"restore", "--bucket", cmp.Or(name, "NAME"), "--versions", "locked", "--target", "DIR"})
	}
	if doubt := cmp.Or(t.Doubt, set.Doubt); doubt != nil {
		return snaps.StaleBucket(doubt)
	}
	if names, err := set.Names(ctx); err == nil && name != "" && !slices.Contains(names, name) {
		return exit.WithRemedy(fmt.Errorf("the vault has no bucket %s, and no hold of one", name), exit.Failed,
			remedy.Stepf("%v shows the buckets", remedy.Command{"bucket", "list"}))
	}
	return a.Written(nil, remedy.Stepf("free disk space and run the same command again"))
}
