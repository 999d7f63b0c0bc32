package recovercmd

import (
	"context"

	"holdfast/internal/vault/restore"
	"holdfast/seal"
	"holdfast/vault/catalog"
	"holdfast/vault/offline"
)

// lacking returns the part of the needs that a download must fetch. If the target has files, a dry run
// finds the chunks that they lack. It looks at all hosts, or else at what is at sub in the one snapshot.
func (d *deadDisks) lacking(ctx context.Context, needs *offline.Needs, all []catalog.Snapshot, sub string) *offline.Needs {
	flags := d.plan.flags.restore
	isOfFiles := d.hosts != nil || len(all) == 1 && !all[0].Info.Object.Defined()
	if !isOfFiles || d.offsite.CostOf(needs.Segments()).Files == 0 || restore.EmptyFolder(flags.Options.Target) {
		return needs
	}
	var lacking offline.Needs
	cfg := restore.Config{Options: flags.Options, OverwriteChosen: flags.Chosen, OverwriteInUse: true}
	cfg.Options.DryRun, cfg.Options.WouldFetch = true, func(id seal.ChunkID) { d.AddChunk(&lacking, id) }
	run := restore.New(d.restoreSource().Source, cfg)
	var err error
	if d.hosts != nil {
		err = run.Hosts(ctx, *d.hosts)
	} else {
		err = run.Single(ctx, all[0], sub, false)
	}
	if err != nil { // the restore reports it
		return needs
	}
	return &lacking
}
