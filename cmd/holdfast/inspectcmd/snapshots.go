package inspectcmd

import (
	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/announce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault/catalog"
)

func SnapshotsCommand(a *cli.App) *cobra.Command {
	var f catalog.Filter
	var list snapshotList
	c := &cobra.Command{
		Use: "snapshots [SNAP...]", Short: "list the snapshots in the vault",
		Long: "Lists the snapshots, oldest first. \"partial\" marks a backup's checkpoint, which holds the\n" +
			"files finished up to that point. \"closed\" marks a snapshot that this machine cannot open, with\n" +
			"the reason. A closed snapshot does not affect the others, and holdfast forget can delete it.\n" +
			"\"after-loss\", \"emptied\" and \"torn\" mark a sudden loss, a missing disk, and a database that may be torn.",
		Example: "  holdfast snapshots\n  holdfast snapshots --host web-01 --tag nightly",
		RunE: func(c *cobra.Command, args []string) error {
			if err := list.read(); err != nil {
				return err
			}
			o, err := a.PromptOptions()
			if err != nil {
				return err
			}
			s, st, err := announce.SyncedOrNews(c.Context(), a, o, "")
			if err != nil {
				return err
			}
			defer s.Close()
			a.WarnOfMove(s)
			all, err := listedSnapshots(c.Context(), a, s.Catalog, args, f)
			if err != nil {
				return announce.TellNewsDespite(c.Context(), a, s, "", err)
			}
			all = list.newest(all)
			s.Catalog.Examiner().Mark(c.Context(), all)
			printSnapshotList(a, all, list)
			snaps.TellUnmatchedFilter(c.Context(), s, f, a.Say)
			a.Say("%s%s", prose.Plural(len(all), "snapshot"), a.PlainlyNewest(st))
			if s.Catalog.HasBuckets() {
				a.Say("the vault has buckets, which are no snapshots: %v", remedy.Command{"bucket", "list"})
			}
			announce.TellNews(c.Context(), a, s)
			return a.Written(nil, remedy.Stepf("free disk space and run the same command again"))
		},
	}
	snaps.FilterFlags(c, &f)
	list.add(c.Flags())
	c.Flags().BoolVar(&f.Objects, "objects", false, "also list objects stored with holdfast put")
	return c
}
