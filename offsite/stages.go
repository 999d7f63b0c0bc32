package offsite

import (
	"cmp"
	"maps"
	"slices"

	"holdfast/internal/ident"
	"holdfast/offsite/layout"
)

// This file divides what a copy lacks into stages, each of which leaves it with one more whole snapshot.
//
// SPEC: An entry is stored after the earlier entries of its lane, and after all that its snapshot needs.

// stage is some segments, and the entries that are stored after them.
type stage struct {
	segments []segment
	entries  []layout.Object
}

// position is an entry's place in plan.Lanes.
type position struct{ lane, index int }

// stager hands out each entry and each segment that the copy lacks at most once.
type stager struct {
	plan      *plan
	lacks     func(layout.Object) bool
	positions map[ident.CID]position
	segments  map[ident.CID]segment // that are lacking, and in no stage yet
	next      []int                 // for each lane, the first entry that is in no stage
	outdated  outdated
}

func newStager(p *plan, lacks func(layout.Object) bool) *stager {
	s := &stager{
		plan: p, lacks: lacks, positions: map[ident.CID]position{}, segments: map[ident.CID]segment{},
		next: make([]int, len(p.Lanes)), outdated: outdatedIn(p, lacks),
	}
	for lane, entries := range p.Lanes {
		for index, o := range entries {
			s.positions[o.ID] = position{lane, index}
		}
	}
	for _, lacking := range p.only(lacks).Segments {
		s.segments[lacking.ID] = lacking
	}
	return s
}

// repairs takes the segments that wait for no new entry, as after damage or an undo.
func (s *stager) repairs() (all []segment) {
	ofNew, ofCopied := map[ident.CID]bool{}, map[ident.CID]bool{}
	for entry, demand := range s.plan.Demands {
		of := ofCopied
		if s.lacks(entryOf(entry)) {
			of = ofNew
		}
		for _, id := range demand.Segments {
			of[id] = true
		}
	}
	for id, lacking := range s.segments {
		if ofCopied[id] || !ofNew[id] {
			all = append(all, lacking)
			delete(s.segments, id)
		}
	}
	return all
}

// stages returns those that admit accepts, the oldest first. A lane ends at its first refusal, and the others go on.
func (s *stager) stages(admit func(stage) bool) (all []stage, isAll bool) {
	refused := map[int]bool{}
	for _, end := range s.ends() {
		if refused[end.lane] {
			continue
		}
		d := draft{stager: s, next: slices.Clone(s.next), taken: map[ident.CID]bool{}}
		d.extendTo(end)
		if len(d.stage.entries) > 0 {
			if !admit(d.stage) {
				refused[end.lane] = true
				continue
			}
			all = append(all, d.stage)
		}
		s.next = d.next
		for id := range d.taken {
			delete(s.segments, id)
		}
	}
	return all, len(refused) == 0
}

// ends returns the entries with which a stage may end: the finished snapshots by age, and then each lane's last one.
func (s *stager) ends() []position {
	clocks := map[position]int64{}
	var heads []position
	for lane, entries := range s.plan.Lanes {
		var clock int64 // never goes back, as a device's may
		for index, o := range entries {
			if demand, isLive := s.plan.Demands[o.ID]; isLive && !demand.IsCheckpoint {
				clock = max(clock, demand.Clock)
				clocks[position{lane, index}] = clock
			}
		}
		heads = append(heads, position{lane, len(entries) - 1})
	}
	byAge := func(a, b position) int {
		return cmp.Or(cmp.Compare(clocks[a], clocks[b]), cmp.Compare(a.lane, b.lane), cmp.Compare(a.index, b.index))
	}
	return append(slices.SortedFunc(maps.Keys(clocks), byAge), heads...)
}

// draft is a stage that may still be refused.
type draft struct {
	stager *stager
	stage  stage
	next   []int
	taken  map[ident.CID]bool // segments
	due    []position         // that the stage must still reach
}

func (d *draft) extendTo(end position) {
	for d.due = []position{end}; len(d.due) > 0; d.due = d.due[1:] {
		d.addLane(d.due[0])
	}
}

// addLane adds what the copy lacks of a lane, up to an entry.
func (d *draft) addLane(end position) {
	for d.next[end.lane] <= end.index {
		o := d.stager.plan.Lanes[end.lane][d.next[end.lane]]
		d.next[end.lane]++
		if d.stager.lacks(o) {
			d.addEntry(o)
		}
	}
}

func (d *draft) addEntry(o layout.Object) {
	s := d.stager
	demand := s.plan.Demands[o.ID]
	for _, lender := range demand.Lenders {
		d.addLane(s.positions[lender])
	}
	for _, id := range demand.Segments {
		if lacking, isLacking := s.segments[id]; isLacking && !d.taken[id] {
			d.taken[id] = true
			d.stage.segments = append(d.stage.segments, lacking)
		}
	}
	d.stage.entries = append(d.stage.entries, o)
	if successor, hides := s.outdated.replacing[o.ID]; hides {
		d.due = append(d.due, s.positions[successor])
	}
}

func entryOf(id ident.CID) layout.Object { return layout.Object{Kind: layout.Entry, ID: id} }
