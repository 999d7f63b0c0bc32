package recovercmd

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/recovery/offline"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/restore"
)

// wanted is what a download is for: all hosts, or else what is at sub in the snapshots.
type wanted struct {
	snapshots []catalog.Snapshot
	sub       string
}

// isOfFiles reports whether a restore can be tried out on it. Objects and buckets cannot.
func (d *deadDisks) isOfFiles(w wanted) bool {
	isOneTree := len(w.snapshots) == 1 && !w.snapshots[0].Info.Object.Defined()
	return d.hosts != nil || isOneTree
}

// lacking returns the part of the needs that a download must fetch. If the target has files, that is what they lack.
func (d *deadDisks) lacking(ctx context.Context, needs *offline.Needs, w wanted) *offline.Needs {
	if !d.isOfFiles(w) || d.offsite.CostOf(needs.Segments()).Files == 0 || restore.EmptyFolder(d.plan.flags.restore.Options.Target) {
		return needs
	}
	lacking, err := d.wouldFetch(ctx, w, nil)
	if err != nil { // the restore reports it
		return needs
	}
	return lacking
}

// wouldFetch finds by a dry run the chunks that the target lacks, of the files that match. A nil pattern matches all.
func (d *deadDisks) wouldFetch(ctx context.Context, w wanted, only *snapshot.Matcher) (*offline.Needs, error) {
	flags, lacking := d.plan.flags.restore, &offline.Needs{}
	cfg := restore.Config{Options: flags.Options, OverwriteInUse: true}
	cfg.Options.DryRun, cfg.Options.WouldFetch = true, func(id seal.ChunkID) { d.AddChunk(lacking, id) }
	if only != nil {
		cfg.Options.Include = only
	}
	run := restore.New(d.restoreSource().Source, cfg)
	if d.hosts != nil {
		return lacking, run.Hosts(ctx, *d.hosts)
	}
	return lacking, run.Single(ctx, w.snapshots[0], w.sub, false)
}

// inOrder returns the restore.Source.Fetch of a download that --first orders. The first files take only ranges of
// the segments that hold little of them, and the other segments follow when those files are in place.
func (d *deadDisks) inOrder(w wanted, segments []ident.CID) func(context.Context, *snapshot.Matcher) error {
	return func(ctx context.Context, first *snapshot.Matcher) error {
		if first == nil {
			return d.offsite.Download(ctx, segments)
		}
		d.offsite.UseRanges()
		if !d.isOfFiles(w) {
			return nil // the pass fetches what it reads
		}
		needs, _ := d.wouldFetch(ctx, w, first) // the pass reports what cannot be read
		whole, _ := d.offsite.Plan(needs)
		return d.offsite.Download(ctx, whole)
	}
}
