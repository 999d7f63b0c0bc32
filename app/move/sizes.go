package move

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/snapshot/loss"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
	"holdfast/vault/handover"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// This file holds how much room a vault's data takes. Sizes are after compression and before redundancy. They count
// whole segments, so they err on the large side.

// sizes knows the segments of a vault, and which of them each snapshot needs.
type sizes struct {
	bytes   map[ident.PublicKey]map[int64]int64 // by lane and number
	sets    map[ident.CID]ledger.Set
	buckets int64
}

func sizesOf(ctx context.Context, s *vault.Session) (sizes, error) {
	z := sizes{bytes: map[ident.PublicKey]map[int64]int64{}, sets: map[ident.CID]ledger.Set{}}
	stored, err := segments.Custody(ctx, s.Replica)
	if err != nil {
		return z, fmt.Errorf("measure the free space: %w", err)
	}
	for _, lane := range s.Replica.DeviceLanes() {
		z.bytes[lane] = map[int64]int64{}
		for _, l := range s.Replica.History.Lanes[lane] {
			introduced, _ := s.Replica.History.Introduced.Get(l) // Custody has read each entry that still has a segment
			for _, seg := range introduced {
				if found, ok := stored.Find(seg.CID); ok {
					z.note(l, seg.Number, found.Bytes())
				}
			}
		}
	}
	return z, nil
}

func (z *sizes) note(l history.Link, number, bytes int64) {
	z.bytes[l.Entry.Lane][number] = bytes
	if l.IsBucketCommit() {
		z.buckets += bytes
	}
}

// readSets finds the segments of every snapshot that is not deleted.
func (z sizes) readSets(ctx context.Context, s *vault.Session) error {
	for _, lane := range s.Replica.DeviceLanes() {
		live := slices.DeleteFunc(slices.Clone(s.Replica.History.Lanes[lane]), func(l history.Link) bool {
			return l.Entry.Kind != ledger.KindSnapshot || l.IsBucketCommit() || s.Replica.Releases.IsForgotten(l.CID)
		})
		s.Replica.FetchBodies(ctx, live)
		for set, err := range segments.ReferenceSets(ctx, s.Replica, live) {
			if err != nil {
				return fmt.Errorf("measure the free space: %w", err)
			}
			z.sets[set.Entry] = set
		}
	}
	return nil
}

// segmentSet has the numbers of some segments, by lane.
type segmentSet map[ident.PublicKey]ledger.Spans

// add puts the segments of some snapshots into a set, and returns the size of those that are new to it.
func (z sizes) add(to segmentSet, snaps ...catalog.Snapshot) (bytes int64) {
	for _, snap := range snaps {
		for _, in := range z.sets[snap.Link.CID].Lanes {
			for _, span := range in.Numbers.Minus(to[in.Lane]) {
				bytes += z.in(in.Lane, span)
			}
			to[in.Lane] = to[in.Lane].Union(in.Numbers)
		}
	}
	return bytes
}

// in does not count through a span that is longer than its lane: a device can claim any.
func (z sizes) in(lane ident.PublicKey, span ledger.Span) (bytes int64) {
	known := z.bytes[lane]
	if span.Count <= int64(len(known)) {
		for n := span.First; n < span.End(); n++ {
			bytes += known[n]
		}
		return bytes
	}
	for n, size := range known {
		if span.First <= n && n < span.End() {
			bytes += size
		}
	}
	return bytes
}

// beyond returns the size of what some snapshots need beside a set.
func (z sizes) beyond(set segmentSet, snaps ...catalog.Snapshot) int64 {
	return z.add(maps.Clone(set), snaps...)
}

// newestOfSources returns the last complete snapshot of each device and source.
func newestOfSources(all []catalog.Snapshot) []catalog.Snapshot {
	type source struct {
		lane ident.PublicKey
		id   [16]byte
	}
	var newest []catalog.Snapshot
	seen := map[source]bool{}
	for _, snap := range slices.Backward(catalog.InOrder(all)) {
		of := source{snap.Link.Entry.Lane, snap.Link.Entry.Source}
		isWholeBackup := snap.Open && !snap.Info.Partial && snap.Kind() == datakind.Snapshots
		if isWholeBackup && !seen[of] {
			seen[of], newest = true, append(newest, snap)
		}
	}
	return newest
}

// lastBackups returns the snapshots that this machine's next backups continue. A recovered machine may continue any.
func (m *Move) lastBackups(all []catalog.Snapshot) []catalog.Snapshot {
	p, _ := m.Home.Load(m.Name) // without a profile, this machine has made none
	g, err := ledger.ReadGrant(p.Grant)
	hasOwn := err == nil && g.Rights.CanAppend()
	last := slices.DeleteFunc(newestOfSources(all), func(snap catalog.Snapshot) bool {
		return hasOwn && !m.isOwn(snap.Link.Entry.Lane)
	})
	if len(last) == 0 {
		return nil
	}
	newest := last[0].When()
	return slices.DeleteFunc(last, func(snap catalog.Snapshot) bool { return newest.Sub(snap.When()) > loss.Old })
}

// eachFile visits the files of a snapshot.
func eachFile(ctx context.Context, s *vault.Session, snap catalog.Snapshot, visit func(path string, n *snapshot.Node)) error {
	v, err := s.Catalog.Read(ctx, snap, nil)
	if err != nil {
		return err
	}
	defer v.Close()
	return snapshot.Walk(ctx, v, snap.Info.Root, "/", func(path string, n *snapshot.Node) error {
		if n.Type == snapshot.File {
			visit(path, n)
		}
		return ctx.Err()
	})
}

// unchangedShare returns which part of the bytes of the old vault's last backups the new vault's first ones have too.
// What cannot be read counts as changed.
func unchangedShare(ctx context.Context, from *source, to *vault.Session) float64 {
	mark := func(file string, n *snapshot.Node) uint64 {
		return handover.Fingerprint(file, n.Size) ^ uint64(n.MTime.Time().Unix())
	}
	saved := map[uint64]bool{}
	all, _ := to.Catalog.Snapshots(ctx, catalog.Filter{})
	all = slices.DeleteFunc(all, func(snap catalog.Snapshot) bool { return snap.Info.Carried != nil })
	for _, snap := range newestOfSources(all) {
		_ = eachFile(ctx, to, snap, func(file string, n *snapshot.Node) { saved[mark(file, n)] = true })
	}
	if len(saved) == 0 {
		return 0
	}
	var same, total int64
	for _, snap := range from.last {
		total += snap.Info.Stats.Bytes
		_ = eachFile(ctx, from.Session, snap, func(file string, n *snapshot.Node) {
			if saved[mark(file, n)] {
				same += n.Size
			}
		})
	}
	return min(1, float64(same)/float64(max(total, 1)))
}
