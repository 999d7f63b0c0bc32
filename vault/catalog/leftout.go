package catalog

import (
	"context"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// LeftOut is what matches the filter of a restore of all hosts, and has no snapshot to restore.
type LeftOut struct {
	Later   []Snapshot // the newest of each source that has only snapshots after the filter's time
	Deleted []string   // hosts whose snapshots were all deleted, whether or not they are erased yet
}

// LeftOut compares what AllHosts has selected by f with what was ever backed up.
func (cat *Catalog) LeftOut(ctx context.Context, f Filter, h AllHosts) (out LeftOut, err error) {
	if f.Also = cat.deletedLast(); f.At.IsZero() && len(f.Also) == 0 {
		return out, nil
	}
	at := f.At
	f.At = time.Time{}
	all, _, err := cat.list(ctx, f)
	if err != nil {
		return out, err
	}
	listed := slices.DeleteFunc(slices.Clone(all), func(s Snapshot) bool { return f.Also[s.Link.CID] })
	seen := map[string]bool{}
	for _, snap := range listed {
		seen[snap.Info.Host] = true
	}
	for _, snap := range all {
		if host := snap.Info.Host; snap.Open && !seen[host] {
			out.Deleted, seen[host] = append(out.Deleted, host), true
		}
	}
	restored := finishedIn(h.newest)
	out.Later = slices.DeleteFunc(newestInOrder(listed), func(s Snapshot) bool { return at.IsZero() || restored[ownerOf(s)].holdAll(s) })
	return out, nil
}

// deletedLast returns the last snapshot of each source, where that was deleted.
func (cat *Catalog) deletedLast() map[ident.CID]bool {
	deleted := map[ident.CID]bool{}
	for _, lane := range cat.DeviceLanes() {
		last := map[[16]byte]ident.CID{}
		for _, l := range cat.History.Lanes[lane] {
			if l.Entry.Kind == ledger.KindSnapshot {
				last[l.Entry.Source] = l.CID
			}
		}
		for _, entry := range last {
			if cat.Releases.IsForgotten(entry) {
				deleted[entry] = true
			}
		}
	}
	return deleted
}
