package space

import (
	"context"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/vault/deletion/longpast"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// Part is the whole segments that are stored for one reason.
type Part struct {
	Reason Reason `json:"reason"`               // snapshots, objects, buckets, holds, key_rotation, past, long_past or deleted
	Bytes  int64  `json:"size"`                 // of the segments that no earlier reason keeps
	Coded  int64  `json:"size_with_redundancy"` // the same at all nodes together
	Needed int64  `json:"needed_size"`          // of all segments that it needs
}

// Known is what only a device that can read knows about the entries.
type Known struct {
	Objects map[ident.CID]bool // the entries that store objects
	Present ident.CID          // the newest commit of the buckets; zero if there is none, or it cannot be read
}

// needs has, for each reason and lane, the numbers of the segments that it needs.
type needs map[Reason]map[ident.PublicKey]ledger.Spans

// Measure returns a Part for each Reason, in their order, as of the last Sync. Their Bytes add up to all segments that
// are not released. Writes that are in no commit yet, and the trash, are not counted.
func Measure(ctx context.Context, rep *replica.Replica, known Known) ([]Part, error) {
	stored, err := segments.Custody(ctx, rep)
	if err != nil {
		return nil, err
	}
	needed, err := gather(ctx, rep, known)
	if err != nil {
		return nil, fmt.Errorf("find what the snapshots and commits need: %w", err)
	}
	var parts []Part
	for _, r := range Reasons() {
		parts = append(parts, Part{Reason: r})
	}
	needed.countAll(parts, rep, stored)
	return parts, nil
}

// countAll adds every stored segment to the parts.
func (n needs) countAll(parts []Part, rep *replica.Replica, stored *custody.Map) {
	for _, lane := range rep.DeviceLanes() {
		for _, l := range rep.History.Lanes[lane] {
			introduced, _ := rep.History.Introduced.Get(l) // Custody has read each entry that still has a segment
			for _, seg := range introduced {
				if s, ok := stored.Find(seg.CID); ok {
					n.count(parts, lane, seg.Number, s.Bytes(), s.RowSize*int64(s.Code.N))
				}
			}
		}
	}
}

// count adds one segment to the parts.
func (n needs) count(parts []Part, lane ident.PublicKey, number, size, coded int64) {
	counted := false
	for i := range parts {
		p := &parts[i]
		if !n[p.Reason][lane].Contains(number) && (p.Reason != Deleted || counted) {
			continue
		}
		if p.Needed += size; !counted {
			p.Bytes, p.Coded, counted = p.Bytes+size, p.Coded+coded, true
		}
	}
}

func gather(ctx context.Context, rep *replica.Replica, known Known) (needs, error) {
	all, kept, newer := needs{}, rep.History.Kept(), int64(0)
	for _, r := range Reasons() {
		all[r] = map[ident.PublicKey]ledger.Spans{}
	}
	if rule := rep.Charter().Expiry; rule != (ledger.Expiry{}) {
		newer = rule.Needs()
	}
	for _, lane := range rep.DeviceLanes() {
		live := liveEntries(rep, lane)
		rep.FetchBodies(ctx, live)
		ends := longPastEnds(ctx, rep, live, kept)
		entries := make([]entry, len(live))
		for i, l := range live {
			partial, err := segments.IsPartial(ctx, rep, l)
			if err != nil {
				return nil, err
			}
			entries[i] = entry{
				id: l.CID, source: l.Entry.Source, era: rep.Chain().EraOf(lane, l.Entry.Height), partial: partial,
				object: known.Objects[l.CID] || history.IsObjectSource(l.Entry.Source), commit: l.IsBucketCommit(),
				present: l.CID == known.Present, held: rep.Options.Now().Before(ledger.Time(kept[l.CID].Until)),
			}
			entries[i].longPast = entries[i].held && !partial && (l.IsBucketCommit() || ends[kept[l.CID].Until])
		}
		if err := all.add(ctx, rep, live, reasonsOf(entries, newer)); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// liveEntries returns the snapshots and commits of a lane that are not deleted.
func liveEntries(rep *replica.Replica, lane ident.PublicKey) []history.Link {
	return slices.DeleteFunc(slices.Clone(rep.History.Lanes[lane]), func(l history.Link) bool {
		return l.Entry.Kind != ledger.KindSnapshot || rep.Releases.IsForgotten(l.CID)
	})
}

// add notes the segments of some entries under their reasons.
func (n needs) add(ctx context.Context, rep *replica.Replica, entries []history.Link, reasons map[ident.CID]Reason) error {
	for set, err := range segments.ReferenceSets(ctx, rep, entries) {
		if err != nil {
			return err
		}
		for _, in := range set.Lanes {
			of := n[reasons[set.Entry]]
			of[in.Lane] = of[in.Lane].Union(in.Numbers)
		}
	}
	return nil
}

// longPastEnds returns the ends of the holds that the long past has given some entries. Nothing else marks such a hold.
func longPastEnds(ctx context.Context, rep *replica.Replica, all []history.Link, kept map[ident.CID]ledger.Kept) map[int64]bool {
	rule := longpast.Of(rep.Chain())
	ends := map[int64]bool{}
	for _, l := range all {
		k, held := kept[l.CID]
		if held && rule.On() && rep.ProveTime(ctx, &l) == nil && rule.Made(longpast.Held{Certified: l.Time, Until: ledger.Time(k.Until)}) {
			ends[k.Until] = true
		}
	}
	return ends
}
