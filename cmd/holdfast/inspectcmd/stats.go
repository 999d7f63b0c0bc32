package inspectcmd

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/app/diagnosis"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault/catalog"
	"holdfast/vault/view/past"
)

type statsFlags struct {
	pastFlags
	mode       string
	depth, top int
}

func StatsCommand(a *cli.App) *cobra.Command {
	var f statsFlags
	modes := []string{"overview", "restore-size", "raw-data", "files-by-contents", "blobs-per-file"}
	c := &cobra.Command{
		Use: "stats [SNAP...]", Short: "show what takes the space, and which folders grow",
		Long: "Measures all snapshots, or those named. \"alone\" is the stored data that no other snapshot uses.\n" +
			"Deleting the snapshot may free less, because data is erased only in whole packs. Growth compares\n" +
			"the first and the last chosen snapshot of each source.\n\n" +
			"Without snapshots or filters, it also shows what objects, buckets, holds, a key rotation and the\n" +
			"past of the buckets keep.",
		Example: "  holdfast stats --since 30d\n  holdfast stats latest --mode raw-data",
		RunE: func(c *cobra.Command, args []string) error {
			if !slices.Contains(modes, f.mode) {
				return exit.BadValuef("mode", "%q is not one of %s", f.mode, strings.Join(modes, ", "))
			}
			if f.depth < 0 || f.top < 0 {
				return exit.Usagef("--depth and --top cannot be negative")
			}
			if a.LikeRestic() && !c.Flags().Changed("mode") {
				f.mode = "restore-size"
			}
			f.refs = args
			return inquire(c.Context(), a, func(q *inquiry) error { return q.stats(c.Context(), f) })
		},
	}
	f.add(c)
	c.Flags().StringVar(&f.mode, "mode", modes[0], "what to count: "+strings.Join(modes, ", "))
	c.Flags().IntVar(&f.depth, "depth", 2, "how many levels below a source to look for growth")
	c.Flags().IntVar(&f.top, "top", 10, "how many growing folders to show")
	c.Flags().BoolVar(&f.filter.Objects, "objects", false, "also count objects stored with holdfast put")
	return c
}

func (q *inquiry) stats(ctx context.Context, f statsFlags) error {
	snaps, err := q.choose(ctx, f.pastFlags)
	if err != nil {
		return err
	}
	sizes, err := q.measureVault(ctx, snaps, f)
	if err != nil {
		return err
	}
	defer sizes.sayOmissions(q.App)
	m := statsMessage{Mode: f.mode, Snapshots: len(snaps), vaultSizes: sizes}
	switch f.mode {
	case "overview":
		return q.overview(ctx, snaps, sizes, f)
	case "restore-size":
		t, _ := q.reader.Sizer().RestoreSize(ctx, snaps)
		m.Size, m.Files = t.Bytes, t.Entries()
	case "raw-data":
		u, _ := q.reader.StoredSize(ctx, snaps, nil)
		m.Size = u.Stored
		m.setStored(u)
	default:
		c := q.reader.Contents(ctx, snaps)
		if m.Size, m.Files, m.Chunks = c.Bytes, c.Files, c.Chunks; f.mode == "blobs-per-file" {
			m.Size = c.BytesByPath
		}
	}
	m.Complete = q.failure == nil
	if ctx.Err() == nil {
		q.Report(m, func() {
			if f.mode == "raw-data" {
				q.Printf("%s of %s: %s, chunks: %d\n", f.mode, prose.Plural(len(snaps), "snapshot"), prose.FormatSize(m.Size), m.Chunks)
			} else {
				q.Printf("%s of %s: %s, entries: %d\n", f.mode, prose.Plural(len(snaps), "snapshot"), prose.FormatSize(m.Size), m.Files)
			}
		})
	}
	return nil
}

// sizeOverview is the result of stats without --mode.
type sizeOverview struct {
	snaps  []catalog.Snapshot
	total  past.Totals
	each   []past.Totals
	stored past.Usage
	alone  []past.Usage
	growth []past.Growth
	vault  vaultSizes
}

func (q *inquiry) overview(ctx context.Context, snaps []catalog.Snapshot, sizes vaultSizes, f statsFlags) error {
	if slices.ContainsFunc(snaps, catalog.Snapshot.ForAnother) { // they share chunks with their carrier's
		f.filter.Devices = nil
	}
	all, err := q.session.Catalog.Snapshots(ctx, catalog.Filter{Devices: f.filter.Devices, Objects: true, Brief: true})
	if err != nil {
		return err
	}
	o, sizer := sizeOverview{snaps: snaps, vault: sizes}, q.reader.Sizer()
	o.total, o.each = sizer.RestoreSize(ctx, snaps)
	o.growth = sizer.Growth(ctx, snaps, f.depth, f.top)
	o.stored, o.alone = q.reader.StoredSize(ctx, snaps, all)
	if ctx.Err() == nil {
		q.ReportFunc(func() cli.Message { return o.message(q.failure == nil) }, func() {
			printOverview(q.App, o)
			sizes.print(q.App)
			if f.wholeVault() && diagnosis.NeedsNoWait(q.session) {
				q.Say("to see what can be freed today: %v", remedy.Command{"store", "free"})
			}
		})
	}
	return nil
}

// zonesOf names this machine's time zone at the times of snapshots: CET, or CET/CEST.
func zonesOf(snaps []catalog.Snapshot) string {
	var names []string
	for _, s := range snaps {
		if name := s.When().Local().Format("MST"); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return cmp.Or(strings.Join(names, "/"), time.Now().Format("MST"))
}

func printOverview(a *cli.App, o sizeOverview) {
	const row = "%-8.8s  %-19s  %9v  %9s  %9s  %s\n"
	a.Printf(row, "snapshot", "time ("+zonesOf(o.snaps)+")", "files", "restore", "alone", "source")
	for i, s := range o.snaps {
		a.Printf(row, s.ID(), s.When().Local().Format(time.DateTime), o.each[i].Files, prose.FormatSize(o.each[i].Bytes), prose.FormatSize(o.alone[i].Stored), s.Info.Host+":"+snaps.SourceText(s))
	}
	a.Printf("\nrestore size  %s in %s\n", prose.FormatSize(o.total.Bytes), prose.Plural(len(o.snaps), "snapshot"))
	a.Printf("stored size   %s after deduplication, %s after compression, %s with redundancy\n",
		prose.FormatSize(o.stored.Plain), prose.FormatSize(o.stored.Stored), prose.FormatSize(o.stored.Coded))
	if o.vault.onDisks != "" {
		a.Printf("on the disks  %s\n", o.vault.onDisks)
	}
	if len(o.growth) > 0 {
		a.Printf("\n%10s  %9s  %-10s  %s\n", "growth", "to", "since", "path")
	}
	for _, g := range o.growth {
		a.Printf("%10s  %9s  %s  %s:%s\n", "+"+prose.FormatSize(g.After-g.Before), prose.FormatSize(g.After), g.From.When().Format(time.DateOnly), g.To.Info.Host, g.Path)
	}
}
