package inspectcmd

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"holdfast/app/space"
	"holdfast/bucket/tablestore"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/store/seats"
	"holdfast/vault"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
)

// vaultSizes is what stats says about the vault beside the chosen snapshots.
type vaultSizes struct {
	Kinds datakind.Report `json:"kinds"`           // what is counted of each kind of data
	Space []space.Part    `json:"space,omitempty"` // why the segments are stored; only for the whole vault, in the mode overview

	Disks []space.DiskJSON `json:"disks,omitempty"` // of this machine's store, with all its vaults; only where space is given

	onDisks string // what takes their space, in words
}

// wholeVault reports whether the flags choose no snapshots.
func (f statsFlags) wholeVault() bool {
	chooses := len(f.refs) + len(f.filter.Devices) + len(f.filter.Hosts) + len(f.filter.Paths) + len(f.filter.Tags)
	return f.mode == "overview" && chooses == 0 && f.period.First.IsZero() && f.period.Last.IsZero()
}

// measureVault counts every kind of data if the whole vault is asked for. Otherwise it says which kinds were left out.
func (q *inquiry) measureVault(ctx context.Context, chosen []catalog.Snapshot, f statsFlags) (v vaultSizes, err error) {
	elsewhere := remedy.Stepf("%v measures them if it is given no snapshots, filters or mode", remedy.Command{"stats"})
	all, err := q.session.Catalog.Snapshots(ctx, catalog.Filter{Objects: true})
	if err != nil {
		return v, err
	}
	v.Kinds = datakind.NewReport()
	known := space.Known{Objects: map[ident.CID]bool{}}
	for _, s := range all {
		known.Objects[s.Link.CID] = s.Info.Object.Defined()
	}
	snapshots, objects := countItems(chosen)
	_, stored := countItems(all)
	if f.wholeVault() {
		objects = stored
	} else if objects == 0 && stored > 0 && !f.filter.Objects {
		v.Kinds.Leave(q.Sprintf("%v", elsewhere), datakind.Objects)
	}
	v.Kinds.Handle(datakind.Snapshots, snapshots)
	v.Kinds.Handle(datakind.Objects, objects)
	switch {
	case !q.session.Catalog.HasBuckets():
		handleCounts(v.Kinds, nil)
	case !f.wholeVault():
		v.Kinds.Leave(q.Sprintf("%v", elsewhere), datakind.InBuckets()...)
	default:
		known.Present = q.countBuckets(ctx, v.Kinds)
	}
	if f.wholeVault() {
		v.Space, err = space.Measure(ctx, q.session.Replica, known)
		v.addDisks(ctx, q.session)
	}
	return v, err
}

// addDisks counts what no entry names too, such as leftovers and logs, if the vault is in this machine's store.
func (v *vaultSizes) addDisks(ctx context.Context, s *vault.Session) {
	if l, err := seats.Load(s.Replica.Home.Dir); err == nil && l.Network() == s.Replica.Charter().Network {
		disks := space.OfDisks(ctx, s.Replica.Home.Dir, seats.Gauges(s.Replica.Home.Dir, l, s.Replica.Options.Now()))
		v.Disks, v.onDisks = space.JSON(disks), space.Sum(disks).TakersText()
	}
}

func countItems(all []catalog.Snapshot) (snapshots, objects int64) {
	for _, s := range all {
		if s.Info.Object.Defined() {
			objects += int64(max(1, len(s.Info.Objects)))
		} else {
			snapshots++
		}
	}
	return snapshots, objects
}

func handleCounts(kinds datakind.Report, counts bucketview.Counts) {
	for _, k := range datakind.InBuckets() {
		kinds.Handle(k, counts[k])
	}
}

// countBuckets returns the newest commit, or zero if it cannot be read.
func (q *inquiry) countBuckets(ctx context.Context, kinds datakind.Report) (newest ident.CID) {
	var counts bucketview.Counts
	t, err := bucketview.OpenWithHolds(ctx, q.session.Replica, q.standing)
	if err == nil {
		defer t.Close()
		newest = t.Commit()
		if counts, err = t.Count(ctx); err == nil {
			err = t.Doubt
		}
	}
	if handleCounts(kinds, counts); err != nil && !errors.Is(err, tablestore.ErrNoTable) {
		kinds.Leave(err.Error(), datakind.InBuckets()...)
	}
	return newest
}

func reasonText(a *cli.App, r space.Reason) string {
	return map[space.Reason]string{
		space.Snapshots: "snapshots", space.Objects: "objects from put", space.Buckets: "buckets and IPFS roots", space.Holds: "holds",
		space.Rotation: "a key rotation", space.Past: "the past of the buckets", space.Deleted: "deleted data",
		space.LongPast: a.Column("the long past", "past months and years"),
	}[r]
}

// print leaves out the table of a vault that stores nothing but snapshots.
func (v vaultSizes) print(a *cli.App) {
	if !slices.ContainsFunc(v.Space, func(p space.Part) bool { return p.Reason != space.Snapshots && p.Needed > 0 }) {
		return
	}
	const row = "%-23s  %9s  %9s  %15s\n"
	a.Printf("\nthe vault has %s\n\n", cmp.Or(v.Kinds.Handled(), "only data from the past"))
	a.Printf(row, "stored for", "needs", "adds", "with redundancy")
	var all space.Part
	for _, p := range v.Space {
		if p.Needed+p.Bytes == 0 && a.OmitsNetworkRows() {
			continue
		}
		a.Printf(row, reasonText(a, p.Reason), prose.FormatSize(p.Needed), prose.FormatSize(p.Bytes), prose.FormatSize(p.Coded))
		all.Bytes, all.Coded = all.Bytes+p.Bytes, all.Coded+p.Coded
	}
	a.Printf(row, "all", "", prose.FormatSize(all.Bytes), prose.FormatSize(all.Coded))
}

func (v vaultSizes) sayOmissions(a *cli.App) {
	for _, line := range v.Kinds.Omissions() {
		a.Say("%s", line)
	}
}
