package repair

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc/shardrpctest"
)

// A failed holder's unproved row is a source where the others are too few. The try delays neither
// another repair nor a move.
func TestUnprovedRowsAreTheLastSources(t *testing.T) {
	w := newWorld(12)
	s, other := w.add(1, code36, 0, 1, 2, 3, 4, 5), w.add(2, code36, 0, 1, 2, 3, 4, 5)
	w.missing[s], w.missing[other] = []int{0, 1, 2, 3}, []int{3}
	v := w.view()
	v.Unproved = func(ident.CID) []int { return []int{3} }
	tasks, _ := Plan(v, 10)
	if len(tasks) != 2 || len(tasks[0].Spare) != 0 || tasks[1].Segment.CID != s || !slices.Equal(tasks[1].Spare, []Place{{3, key('n', 3)}}) {
		t.Fatalf("tasks %+v", tasks)
	}
	delete(w.missing, other)
	w.condition[3] = Condition{Silent: time.Second}
	if tasks, _ := Plan(v, 10); len(tasks) != 0 {
		t.Errorf("the failed holder is silent: %+v", tasks)
	}
	w.condition = map[int]Condition{4: {Leaving: true}}
	if tasks, _ := Plan(v, 10); len(tasks) != 2 || !tasks[0].Move || !tasks[1].Move {
		t.Errorf("a holder leaves: %+v", tasks)
	}
	w.condition, w.missing[s] = nil, []int{0, 1, 2, 3, 4}
	none(t, v)
}

// rescue is a job for a segment with rows 4 and 5, and the spare row 3.
func (s *site) rescue(g shardrpctest.Segment) Job {
	j := s.job(g, map[int]int{0: 6, 3: 7})
	j.From, j.Sure, j.Spare = j.From[2:], 2, []Place{{3, s.net.Nodes[3].Key.Public()}}
	return j
}

func TestSpareRowSavesASegment(t *testing.T) {
	s := newSite(t, 8)
	g := s.segment(1, 0, 1, 2)
	s.crew().Work(t.Context(), []Job{s.rescue(g)}, never())
	if r := s.result(); r.Err != nil || r.Rows != 2 || !s.has(6, g, 0) || !s.has(7, g, 3) {
		t.Errorf("%d rows, %v", r.Rows, r.Err)
	}
}

// A spare row that is gone costs no transfer.
func TestSpareRowThatIsGone(t *testing.T) {
	s := newSite(t, 8)
	s.crew().Work(t.Context(), []Job{s.rescue(s.segment(1, 0, 1, 2, 3))}, never())
	if r := s.result(); !errors.Is(r.Err, ErrSources) || s.net.Nodes[4].Gets()+s.net.Nodes[5].Gets() != 0 {
		t.Errorf("%v", r.Err)
	}
}

// Whatever the failed holder does, only verified rows are stored, and no new holder is blamed.
func TestSpareRowOfALiar(t *testing.T) {
	for _, fault := range shardrpctest.Faults() {
		t.Run(fault.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSite(t, 8)
				g := s.segment(1, 0, 1, 2)
				s.net.Nodes[3].Break(fault)
				s.crew().Work(t.Context(), []Job{s.rescue(g)}, never())
				r := s.result()
				if saved := r.Err == nil; s.has(6, g, 0) != saved || s.has(7, g, 3) != saved || !saved && !errors.Is(r.Err, ErrSources) {
					t.Errorf("%v", r.Err)
				}
			})
		})
	}
}

// Where only the spare row has a new holder, nothing is left to compute.
func TestSpareRowAloneIsPlaced(t *testing.T) {
	s := newSite(t, 8)
	g := s.segment(1, 0, 1, 2)
	j := s.rescue(g)
	j.To = j.To[1:]
	s.crew().Work(t.Context(), []Job{j}, never())
	if r := s.result(); r.Err != nil || !s.has(7, g, 3) {
		t.Errorf("%v", r.Err)
	}
}
