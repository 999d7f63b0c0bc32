package repair

import (
	"context"
	"errors"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/p2p/placement"
	"holdfast/p2p/shardrpc"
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

// The turn for a withheld row can be its own holder's, although another operator has room. That
// holder serves the row or fails as a target, so that the steward passes over it.
func TestWithholderHasToServeTheRow(t *testing.T) {
	s := newSite(t, 7)
	g := s.segment(1)
	m := custody.New()
	v := View{Custody: m, Condition: func(int) Condition { return Condition{} }}
	for _, n := range s.net.Nodes {
		m.Holder(custody.Holder{Node: n.Key.Public(), Operator: n.Operator.Public()})
		v.Candidates = append(v.Candidates, placement.Candidate{Node: n.Key.Public(), Operator: n.Operator.Public(), Space: 1 << 40, Weight: placement.Full})
	}
	m.Add(custody.Segment{CID: g.Name(), Code: code36, RowSize: g.Parsed.RowSize(), Held: []int{0, 1, 2, 3, 4, 5}})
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
