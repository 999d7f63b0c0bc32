package inspectcmd

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/vault/catalog"
	"holdfast/vault/view/past"
)

func DiffCommand(a *cli.App) *cobra.Command {
	var f catalog.Filter
	var metadata, content bool
	var b bucketFlags
	c := &cobra.Command{
		Use: "diff SNAP[:PATH] SNAP[:PATH]|FOLDER", Short: "show what changed between two snapshots, since a snapshot, or in a bucket", Args: cobra.ArbitraryArgs,
		Long: "Lists the paths that differ: + added, - removed, M other content, T other type, U other metadata\n" +
			"only. M? means other content with the same size and times, which may be a failing disk.\n" +
			"latest is the latest of the other snapshot's host and paths. A PATH on one side applies to both.\n\n" +
			"With a FOLDER, it compares the snapshot with today's files, and leaves out what the backup would have. It reads\n" +
			"a file if its size and dates cannot decide, and downloads none. Without a PATH, the folder stands for its own path\n" +
			"in the snapshot, or else for the target of a restore. Write ./NAME for a folder whose name could be a snapshot's.\n\n" +
			"With --bucket, the arguments are two times, and the second is now unless it is given. Each key that\n" +
			"differs has the time and the access key of its last change. A hostile gateway can lie about those.",
		Example: "  holdfast diff 9e07c1aa latest\n  holdfast diff latest /srv/shop --content\n  holdfast diff 9e07c1aa:/srv/shop latest:/srv/shop --metadata\n" +
			"  holdfast diff --bucket shops/12/ 2d 1d\n  holdfast diff --bucket shops 1d --by prefix",
		RunE: func(c *cobra.Command, args []string) error {
			if err := b.checkForm(c, args, 2); err != nil {
				return err
			}
			if b.place != "" {
				return b.diff(a, c, args)
			}
			if err := snaps.NeedPath(args[0]); err != nil {
				return err
			}
			switch {
			case isFolderArg(args[0]):
				return exit.Usagef("%q is no snapshot; a folder comes second, as in holdfast diff latest FOLDER", args[0])
			case isFolderArg(args[1]):
				to := past.Folder{Path: args[1], Content: content}
				return inquire(c.Context(), a, func(q *inquiry) error { return q.diffFolder(c.Context(), args[0], to, f, metadata) })
			case content:
				return exit.Usagef("--content is for a comparison with a folder; two snapshots are always compared by content")
			}
			if err := snaps.NeedPath(args[1]); err != nil {
				return err
			}
			return inquire(c.Context(), a, func(q *inquiry) error { return q.diff(c.Context(), args, f, metadata) })
		},
	}
	b.add(c, "prefix")
	snaps.FilterFlags(c, &f)
	c.Flags().BoolVar(&metadata, "metadata", false, "also list changes of mode, owner, time and attributes")
	c.Flags().BoolVar(&content, "content", false, "with a folder, read every file, also if its size and dates are unchanged")
	return c
}

func (q *inquiry) diff(ctx context.Context, args []string, f catalog.Filter, metadata bool) error {
	sides, err := q.sides(ctx, args, f)
	if err != nil {
		return err
	}
	snaps.TellUnmatchedChoices(ctx, q.session, f, q.Warn)
	q.warnUnlike(sides)
	var d past.Difference
	q.Buffered(func() {
		d, err = q.reader.Diff(ctx, sides[0], sides[1], past.DiffOptions{
			Metadata: metadata, Chunks: q.JSON, Changed: func(c past.Change) { printPathChange(q.App, c) },
		})
	})
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return err
	}
	from, to := sides[0].Snapshot.ID(), sides[1].Snapshot.ID()
	q.Record(diffSummaryMessage{
		Source: from, Target: to, ChangedFiles: d.ChangedFiles, Complete: q.failure == nil,
		Added: diffCountsOf(d.Added, d.AddedChunks), Removed: diffCountsOf(d.Removed, d.RemovedChunks),
	})
	q.Say("from %.8s to %.8s: %s", from, to, differenceText(d))
	return nil
}

func differenceText(d past.Difference) string {
	return fmt.Sprintf("%d added (%s), %d removed (%s), %d modified",
		d.Added.Entries(), prose.FormatSize(d.Added.Bytes), d.Removed.Entries(), prose.FormatSize(d.Removed.Bytes), d.ChangedFiles)
}

func printPathChange(a *cli.App, c past.Change) {
	a.Reportf(changeMessage{cli.PathOf(c.Path), c.Modifier}, "%-5s%s\n", c.Modifier, cli.FileName(c.Path))
}

// changeMessage is printed by diff for each path that differs.
type changeMessage struct {
	cli.Path
	Modifier string `json:"modifier"` // +, -, M, M?, T or U
}

func (changeMessage) MessageType() string { return "change" }

// diffSummaryMessage is printed by diff at its end.
type diffSummaryMessage struct {
	Source       string     `json:"source_snapshot"`         // the ID of the first snapshot
	Target       string     `json:"target_snapshot"`         // the ID of the second; empty for a folder
	Folder       string     `json:"target_folder,omitempty"` // that was compared in its place
	ChangedFiles int64      `json:"changed_files"`           // that both have, with different content
	Added        diffCounts `json:"added"`                   // what only the second has
	Removed      diffCounts `json:"removed"`                 // what only the first has
	Complete     bool       `json:"complete"`                // everything could be read
}

func (diffSummaryMessage) MessageType() string { return "statistics" }

// diffCounts is what only one side has.
type diffCounts struct {
	Files     int64 `json:"files"`      // regular files
	Dirs      int64 `json:"dirs"`       // folders
	Others    int64 `json:"others"`     // links, devices and the like
	DataBlobs int64 `json:"data_blobs"` // chunks of files
	TreeBlobs int64 `json:"tree_blobs"` // chunks of folders
	Bytes     int64 `json:"bytes"`      // of those chunks; in a comparison with a folder, of the files, and no chunks are counted
}

func diffCountsOf(t past.Totals, u past.Usage) diffCounts {
	return diffCounts{Files: t.Files, Dirs: t.Dirs, Others: t.Others, DataBlobs: u.DataChunks, TreeBlobs: u.TreeChunks, Bytes: u.Plain}
}
