package inspectcmd

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/newscmd"
	"holdfast/cmd/holdfast/internal/prose"
	"holdfast/cmd/holdfast/internal/snaps"
	"holdfast/vault/catalog"
	"holdfast/vault/replica"
)

func SnapshotsCommand(a *cli.App) *cobra.Command {
	var f catalog.Filter
	var list snapshotList
	c := &cobra.Command{
		Use: "snapshots [SNAP...]", Short: "list the snapshots in the vault", GroupID: cli.GroupMerchant,
		Long: "Lists the snapshots, oldest first. \"partial\" marks a backup's checkpoint, which holds the\n" +
			"files finished up to that point. \"closed\" marks a snapshot that this machine cannot open, with\n" +
			"the reason. A closed snapshot does not affect the others, and holdfast forget can delete it.",
		Example: "  holdfast snapshots\n  holdfast snapshots --host web-01 --tag nightly",
		RunE: func(c *cobra.Command, args []string) error {
			if err := list.read(); err != nil {
				return err
			}
			o, err := a.PromptOptions()
			if err != nil {
				return err
			}
			s, st, err := newscmd.SyncedOrNews(c.Context(), a, o, "")
			if err != nil {
				return err
			}
			defer s.Close()
			all, err := listedSnapshots(c.Context(), a, s.Catalog, args, f)
			if err != nil {
				return newscmd.TellNewsDespite(c.Context(), a, s, "", err)
			}
			all = list.newest(all)
			printSnapshotList(a, all, list)
			snaps.TellUnmatchedFilter(c.Context(), s, f, a.Say)
			a.Say("%s%s", prose.Plural(len(all), "snapshot"), a.ErrWords("; "+cli.NewestFound(st), cli.PlainlyNewest(st)))
			if s.Catalog.HasBuckets() {
				a.Say("the vault has buckets, which are no snapshots: holdfast bucket list")
			}
			newscmd.TellNews(c.Context(), a, s)
			return a.Written(nil, "free disk space and run the same command again")
		},
	}
	snaps.FilterFlags(c, &f)
	list.add(c.Flags())
	c.Flags().BoolVar(&f.Objects, "objects", false, "also list objects stored with holdfast put")
	return c
}

func PrintSnapshot(a *cli.App, s catalog.Snapshot) {
	if a.JSON {
		a.Emit(snaps.MessageOf(s))
		return
	}
	if errors.Is(s.Closed, replica.ErrNoRight) {
		a.Printf("%s  %s  %-12s  (this device can add backups but not read them)\n", s.ID()[:8], timeText(a, s.When()), s.Device)
		return
	}
	if !s.Open {
		a.Printf("%s\n", snaps.ClosedLine(s))
		return
	}
	tags := ""
	if len(s.Info.Tags) > 0 {
		tags = "  [" + strings.Join(s.Info.Tags, ",") + "]"
	}
	mark := ""
	if s.Info.Partial {
		mark = "  partial"
	}
	if len(s.Info.Emptied) > 0 {
		mark = "  emptied"
	}
	if c := s.Info.Carried; c != nil {
		mark += fmt.Sprintf("  %.12s of %.8s", c.Why, c.From)
	}
	device := ""
	if s.Device != s.Info.Host { // a device can give its snapshots any host
		device = a.OutWords("  device ", "  machine ") + s.Device
	}
	a.Printf("%s  %s  %-12s  %9s  %s%s%s%s\n", s.ID()[:8], timeText(a, s.When()), s.Info.Host, prose.FormatSize(s.Info.Stats.Bytes), strings.Join(s.Names(), " "), device, tags, mark)
}
