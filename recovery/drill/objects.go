package drill

import (
	"context"
	"math/rand/v2"
	"path/filepath"
	"slices"

	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
)

// whyChosen is why a drill of certain snapshots leaves out the other kinds of data.
const whyChosen = "a drill without --device, --host, --path and --tag tests them"

// objectShare is the part of a sample that goes to objects from put: each call of put is a source of its own.
const objectShare = 4

// objectsPath stands for all objects of one put among the files that samples have failed to restore.
func objectsPath(snap catalog.Snapshot) string { return "put " + snap.Original() }

// objects makes a source of each put, unless the plan chooses snapshots. A sample takes some at random, and those that failed before.
func (r *reading) objects(ctx context.Context) (all []source, err error) {
	puts, err := r.catalog.Snapshots(ctx, catalog.Filter{Objects: true})
	if err != nil {
		return nil, err
	}
	puts = slices.DeleteFunc(puts, func(s catalog.Snapshot) bool { return s.Kind() != datakind.Objects })
	if r.out.Kinds.Handle(datakind.Objects, 0); len(puts) > 0 && r.Filter.Chooses() {
		r.out.Kinds.Leave(whyChosen, datakind.Objects)
		return nil, nil
	}
	rand.Shuffle(len(puts), func(i, j int) { puts[i], puts[j] = puts[j], puts[i] })
	for _, snap := range puts {
		r.out.Kinds.Add(datakind.Objects, snap.Items())
		r.out.TotalFiles, r.out.TotalBytes = r.out.TotalFiles+snap.Info.Stats.Files, r.out.TotalBytes+snap.Info.Stats.Bytes
		if r.Sample == 0 || len(all) < max(1, r.Sample/objectShare) && snap.Info.Stats.Bytes > 0 || r.retries[fileID(objectsPath(snap))] {
			o := restorer.Options{Target: filepath.Join(r.target, "objects", snap.ID()), NoLink: true}
			all = append(all, source{Snapshot: snap, options: o})
		} else {
			r.unsampled += snap.Info.Stats.Bytes
		}
	}
	return all, nil
}
