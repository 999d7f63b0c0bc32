package offsite

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/offsite/layout"
	"holdfast/vault"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// This file makes the plan from the ledger alone, so a device that may not read can make it.

// planOf takes a session that was synced after a time.
func planOf(ctx context.Context, s *vault.Session, at time.Time) (*plan, error) {
	needs, grown, err := needsOf(ctx, s, at)
	if err != nil {
		return nil, err
	}
	needed, from, err := neededSegments(s, needs)
	if err != nil {
		return nil, err
	}
	demands, err := demandsOf(ctx, s, grown, from)
	if err != nil {
		return nil, err
	}
	p := &plan{At: at, Segments: needed, Snapshots: snapshotsOf(s), Demands: demands}
	for number := 1; number <= s.Replica.Chain().Len(); number++ {
		if number > 1 {
			p.Founding = append(p.Founding, layout.Object{Kind: layout.Succession, Number: number})
		}
		p.Founding = append(p.Founding, layout.Object{Kind: layout.Charter, Number: number})
	}
	p.Founding = append(p.Founding, entriesOf(s.Replica.History.Lanes[s.Replica.Charter().Owner])...)
	for _, lane := range s.Replica.DeviceLanes() {
		p.Lanes = append(p.Lanes, entriesOf(s.Replica.History.Lanes[lane]))
	}
	p.addReleases(s)
	return p, nil
}

func entriesOf(lane []history.Link) []layout.Object {
	all := make([]layout.Object, len(lane))
	for i := range lane {
		all[i] = layout.Object{Kind: layout.Entry, ID: lane[i].CID}
	}
	return all
}

func neededSegments(s *vault.Session, needs needs) (all []segment, from origins, _ error) {
	holds, count := needs.byLongestHold()
	all, from = make([]segment, 0, min(count, mostPresumed)), origins{}
	for _, lane := range s.Replica.DeviceLanes() {
		for _, l := range s.Replica.History.Lanes[lane] {
			in := s.Replica.History.Introduced.Entries[l.CID]
			for rows, number := in.Rows, in.First; len(rows) > 0; number++ {
				var row history.PlacedRow
				row, rows = history.NextRow(rows)
				if until, needed := holds.of(place{lane, number}); needed && from.add(lane, origin{number, row.Segment, l.CID}) {
					rowSize := erasure.Code{K: row.K, N: row.Shards()}.RowSize(row.Size)
					all = append(all, segment{ID: row.Segment, Rows: row.K, RowSize: rowSize, Held: until, IsMetadata: len(rows) == 0})
				}
			}
		}
	}
	if absent := count - int64(len(all)); absent > 0 {
		return nil, nil, fmt.Errorf("snapshots need %d segments of entries that have not arrived", absent)
	}
	// A release whose request no member shows leaves its snapshots listed, and still takes its segments.
	all = slices.DeleteFunc(all, func(needed segment) bool { return s.Replica.Releases.Segments[needed.ID] })
	slices.Reverse(all)
	return all, from, nil
}

// mostPresumed bounds the room that is made for segments before their entries are seen.
const mostPresumed = 1 << 20

// needsOf also has the history read the entries that introduce the needed segments.
func needsOf(ctx context.Context, s *vault.Session, at time.Time) (_ needs, grown []growth, _ error) {
	n, kept := newNeeds(at), s.Replica.History.Kept()
	for _, lane := range s.Replica.DeviceLanes() {
		if _, err := segments.Needed(ctx, s.Replica, lane, s.Replica.History.Height(lane)); err != nil {
			return n, nil, err
		}
		var live []history.Link
		for _, l := range s.Replica.History.Lanes[lane] {
			if l.Entry.Kind == ledger.KindSnapshot && !s.Replica.Releases.IsForgotten(l.CID) {
				live = append(live, l)
			}
		}
		s.Replica.FetchBodies(ctx, live)
		sofar, next := ledger.Numbers{}, 0
		for set, err := range segments.ReferenceSets(ctx, s.Replica, live) {
			if err != nil {
				return n, nil, err
			}
			n.add(set, kept[set.Entry])
			grown = append(grown, growth{live[next], grow(sofar, set)})
			next++
		}
	}
	return n, grown, nil
}

// addReleases leaves out the releases that this machine does not believe.
func (p *plan) addReleases(s *vault.Session) {
	files := map[ident.CID][]layout.Object{} // by request
	add := func(id ident.CID, r ledger.Release, undone bool) {
		if undone {
			files[r.Request] = slices.Insert(files[r.Request], 0, layout.Object{Kind: layout.Undo, ID: id})
		} else {
			p.Releases = append(p.Releases, release{id, r.Segments})
		}
		files[r.Request] = append(files[r.Request], layout.Object{Kind: layout.Release, ID: id})
	}
	for r := range s.Replica.Releases.Finished(s.Replica.Vault()) {
		if id := r.CID(); s.Replica.Releases.Certs[id] == nil {
			add(id, r, false)
		}
	}
	for id, r := range s.Replica.Releases.Certs {
		if r.Forgets() || r.TakenBack() {
			add(id, r.Content, r.TakenBack())
		}
	}
	for _, request := range slices.SortedFunc(maps.Keys(files), ident.CID.Compare) {
		p.Deletions = append(p.Deletions, append([]layout.Object{{Kind: layout.Request, ID: request}}, files[request]...))
	}
}
