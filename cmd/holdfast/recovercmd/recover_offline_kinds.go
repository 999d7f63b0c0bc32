package recovercmd

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"holdfast/bucket"
	"holdfast/bucket/roots"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/recovery/offline"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
)

// tellKinds says that a recovery takes so many snapshots, and which flags take the other kinds of data.
func (d *deadDisks) tellKinds(snapshots int, withObjects bool) {
	r := datakind.NewReport()
	for _, k := range datakind.All() {
		r.Handle(k, 0)
	}
	r.Handle(datakind.Snapshots, int64(snapshots))
	if _, objects := catalog.CountKinds(d.Objects()); withObjects {
		r.Handle(datakind.Objects, objects)
	} else if objects > 0 {
		r.Leave("recover "+d.sourceFlag()+" --objects takes them", datakind.Objects)
	}
	if d.HasBuckets() && !d.hasOnlyLogs {
		hint := cmp.Or(prose.Mark(d.offsite != nil, "--list shows the buckets, and --bucket NAME takes one"), hintBuckets)
		r.Leave(hint, datakind.BucketObjects, datakind.LockedVersions)
		r.Leave("if --list shows any, --bucket "+roots.Bucket+" takes them", datakind.IPFSRoots)
	}
	d.EmitKinds(r)
	for _, line := range r.Omissions() {
		d.Annotate(func() { d.Warn("%s", line) })
	}
}

// listedKinds returns the report of --list, before the buckets are read.
func (d *deadDisks) listedKinds() datakind.Report {
	var all []catalog.Snapshot
	for _, s := range d.Listed() {
		all = append(all, s.Snapshot)
	}
	r := datakind.NewReport()
	snapshots, objects := catalog.CountKinds(all)
	r.Handle(datakind.Snapshots, snapshots)
	r.Handle(datakind.Objects, objects)
	for _, k := range datakind.InBuckets() {
		r.Handle(k, 0)
	}
	return r
}

// countBuckets enters the buckets into a report, and names those that have locked versions which are not current.
func (d *deadDisks) countBuckets(ctx context.Context, t *offline.Table, r datakind.Report) error {
	set, err := t.Locked(ctx)
	if err != nil {
		return err
	}
	counts, err := bucketview.Count(ctx, set)
	for k, n := range counts {
		r.Handle(k, n)
	}
	if err != nil {
		return err
	}
	away := map[string]int64{}
	for v, err := range set.Versions(ctx, "") {
		if err != nil {
			return err
		}
		if !v.Served() {
			away[v.Bucket]++
		}
	}
	for _, name := range slices.Sorted(maps.Keys(away)) {
		d.Say("not current in bucket %s: %s; to list them, add --bucket %[1]s", name, datakind.LockedVersions.Count(away[name]))
	}
	return set.Doubt
}

func (d *deadDisks) listLocked(ctx context.Context, t *offline.Table, name string) error {
	set, err := t.Locked(ctx)
	if err != nil {
		return err
	}
	names, err := set.Names(ctx)
	if err == nil && !slices.Contains(names, name) {
		err = bucket.ErrNoBucket
	}
	if err != nil {
		return err
	}
	n, err := snaps.PrintLocked(ctx, d.App, set, name)
	if doubt := cmp.Or(t.Doubt, set.Doubt); err == nil && doubt != nil {
		d.Warn("%v", doubt)
		return errMissing
	}
	if err == nil && len(n) == 0 {
		d.Say("bucket %s has no locked versions", name)
	}
	return d.Written(err, remedy.Stepf("free disk space and run the same command again"))
}

// objectsMessage is printed by recover --offline --objects at its end.
type objectsMessage struct {
	Objects int64    `json:"objects"` // that are in the target now
	Bytes   int64    `json:"bytes"`   // their size
	Missing []string `json:"missing"` // the CIDs of those that cannot be read from these disks
}

func (objectsMessage) MessageType() string { return "objects_restored" }

// restoreObjects writes the objects from put into a folder.
func (d *deadDisks) restoreObjects(ctx context.Context, target string) error {
	bars := d.watchReading(ctx)
	w, err := d.WriteObjects(ctx, target)
	if bars.Close(); err != nil {
		return exit.WithHint(err, exit.Explain(err).Exit, "check that the target is writable and has free space; the same command continues")
	}
	m := objectsMessage{Objects: w.Objects, Bytes: w.Bytes, Missing: []string{}}
	for _, id := range slices.SortedFunc(maps.Keys(w.Failed), ident.CID.Compare) {
		m.Missing = append(m.Missing, id.String())
		d.Warn("not restored: object %s: %v", id, w.Failed[id])
	}
	d.Reportf(m, "restored %s, %s to %s\n", datakind.Objects.Count(w.Objects), prose.FormatSize(w.Bytes), cli.FileName(target))
	unknown := slices.ContainsFunc(d.Listed(), func(s offline.Snapshot) bool { return !s.Open && !s.Released })
	if c, _ := d.Newest(ctx); unknown || len(c.AfterGap) > 0 || d.signsOfLoss(c).Any() { // only an interruption fails it
		d.Warn("these disks show signs of snapshots that cannot be read, which may have more objects")
		unknown = true
	}
	if unknown || len(w.Failed) > 0 {
		return d.lost(ctx, nil, errMissing)
	}
	return d.unsearched()
}
