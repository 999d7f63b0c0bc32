package carrycmd

import (
	"context"
	"slices"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/ident"
	"holdfast/vault"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
)

// This file holds what copy says about each kind of data.

// countSnapshots enters the snapshots and objects of a vault that a run has handled, and why the others are left out.
func countSnapshots(kinds datakind.Report, all []catalog.Snapshot, handled map[ident.CID]bool, why string) {
	counts := map[datakind.Kind]int64{}
	for _, snap := range all {
		if kind := snap.Kind(); handled[snap.Link.CID] {
			counts[kind] += int64(snap.Items())
		} else {
			kinds.Leave(why, kind)
		}
	}
	kinds.Handle(datakind.Snapshots, counts[datakind.Snapshots])
	kinds.Handle(datakind.Objects, counts[datakind.Objects])
}

// kindsOf reports on a copy of snapshots. Made has the copies of this run.
func kindsOf(ctx context.Context, from *vault.Session, f copyFlags, plan *carry.Copy, made map[string]string) (datakind.Report, error) {
	kinds := datakind.NewReport()
	all, err := from.Catalog.Snapshots(ctx, catalog.Filter{Objects: true})
	handled := map[ident.CID]bool{}
	for original := range plan.Copies() {
		handled[original.Link.CID] = true
	}
	for _, snap := range plan.Todo {
		handled[snap.Link.CID] = f.dryRun || made[snap.ID()] != ""
	}
	chosen := len(f.Refs) > 0 || f.Filter.Chooses()
	all = slices.DeleteFunc(all, func(snap catalog.Snapshot) bool { // a checkpoint, a replaced one, or one whose copy was deleted
		return !handled[snap.Link.CID] && !chosen && (f.Filter.Objects || snap.Kind() == datakind.Snapshots)
	})
	countSnapshots(kinds, all, handled, "only the chosen ones are copied")
	if !chosen && kinds.Of(datakind.Objects).LeftOut != "" {
		kinds.Leave("add --objects to copy them", datakind.Objects)
	}
	if plan.Checkpoints > 0 {
		kinds.Leave("checkpoints are copied only if you name them", datakind.Snapshots)
	}
	for _, k := range plan.Skipped {
		kinds.Leave("the warnings say why", k.Snapshot.Kind())
	}
	for _, kind := range datakind.InBuckets() {
		if kinds.Handle(kind, 0); from.Catalog.HasBuckets() {
			kinds.Leave("a run with --buckets copies buckets and pins, and holdfast vault move carries everything", kind)
		}
	}
	return kinds, err
}

// tellOmissions also tells a quiet run, but only in text: the summary has them in JSON.
func tellOmissions(a *cli.App, kinds datakind.Report) {
	for _, line := range kinds.Omissions() {
		if !a.Twice {
			a.Annotate(func() { a.Tell("holdfast: " + line) })
		}
	}
}
