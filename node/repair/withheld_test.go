package repair

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/p2p/shardrpc"
	"holdfast/placement"
)

// withholding is a site with one node that proves groups and serves no whole row.
type withholding struct {
	*site
	node ident.PublicKey
}

type withholder struct{ shardrpc.Holder }

func (w withholding) Holder(node ident.PublicKey) shardrpc.Holder {
	if node == w.node {
		return withholder{w.site.Holder(node)}
	}
	return w.site.Holder(node)
}

func (withholder) Get(context.Context, shardrpc.Ref, ident.CID, int64, []byte) ([]byte, error) {
	return nil, shardrpc.ErrBusy
}

// viewOf places one segment on the first six nodes of a site, and offers all nodes as new holders.
func (s *site) viewOf(segment ident.CID, rowSize int64) View {
	m := custody.New()
	v := View{Custody: m, Condition: func(int) Condition { return Condition{} }}
	for _, n := range s.net.Nodes {
		m.Holder(custody.Holder{Node: n.Key.Public(), Operator: n.Operator.Public()})
		v.Candidates = append(v.Candidates, placement.Candidate{Node: n.Key.Public(), Operator: n.Operator.Public(), Space: 1 << 40, Weight: placement.Full})
	}
	m.Add(custody.Segment{CID: segment, Code: code36, RowSize: rowSize, Held: []int{0, 1, 2, 3, 4, 5}})
	return v
}

// A holder that has lost a few groups of a row still lists it and passes most samples. That is no
// repair: the row is sent again, unless the holder serves all of it.
func TestPartlyLostRowIsSentAgain(t *testing.T) {
	s := newSite(t, 6)
	g := s.segment(1)
	v := s.viewOf(g.Name(), g.Parsed.RowSize())
	v.Missing = func(ident.CID) []int { return []int{2} }
	for _, c := range []struct {
		holders Vault
		want    int64
	}{{withholding{s, s.net.Nodes[2].Key.Public()}, g.Parsed.RowSize()}, {s, 0}} {
		var sent atomic.Int64
		crew := s.crew()
		crew.Moved = func(_, written int64) { sent.Add(written) }
		s.results = nil
		crew.Work(t.Context(), []Job{{c.holders, only(t, v)}}, never())
		if r := s.result(); r.Err != nil || sent.Load() != c.want {
			t.Errorf("%d bytes were sent, want %d: %v", sent.Load(), c.want, r.Err)
		}
	}
}

// The turn for a withheld row can be its own holder's, although another operator has room. That
// holder serves the row or fails as a target, so that the steward passes over it.
func TestWithholderHasToServeTheRow(t *testing.T) {
	s := newSite(t, 7)
	g := s.segment(1)
	v := s.viewOf(g.Name(), g.Parsed.RowSize())
	back := 0
	for row := range g.Rows {
		v.Missing = func(ident.CID) []int { return []int{row} }
		v.Withheld = v.Missing
		task, node := only(t, v), s.net.Nodes[row].Key.Public()
		if task.To[0].Node != node {
			continue
		}
		back++
		s.results, s.placed = nil, nil
		s.crew().Work(t.Context(), []Job{{withholding{s, node}, task}}, never())
		var at *TargetError
		if r := s.result(); !errors.As(r.Err, &at) || at.Node != node || len(s.placed) != 0 {
			t.Errorf("row %d is still withheld: %d rows repaired, %v", row, r.Rows, r.Err)
		}
		s.results = nil
		s.crew().Work(t.Context(), []Job{{s, task}}, never())
		if r := s.result(); r.Err != nil || r.Rows != 1 {
			t.Errorf("row %d is served again: %d rows repaired, %v", row, r.Rows, r.Err)
		}
	}
	if back == 0 {
		t.Fatal("no row goes back to its holder")
	}
}
