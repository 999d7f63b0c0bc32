package repair

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/internal/pace/pacetest"
	"holdfast/p2p/shardrpc"
	"holdfast/p2p/shardrpc/shardrpctest"
)

// shops is a site of which some holders are behind links.
type shops struct {
	*site
	links map[ident.PublicKey]*pacetest.Link
}

func (s shops) Holder(node ident.PublicKey) shardrpc.Holder {
	if link := s.links[node]; link != nil {
		return pacetest.Holder{Holder: s.site.Holder(node), Link: link}
	}
	return s.site.Holder(node)
}

// A rebuild reads little more than k rows, however long each takes, and is not held up by a source that drips.
func TestRebuildOverSlowLinesReadsKRows(t *testing.T) {
	const row, rate = 4 << 20, pacetest.Mbit
	for _, firstRate := range []int64{rate, 8 << 10} {
		synctest.Test(t, func(t *testing.T) {
			s := shops{newSite(t, 6), map[ident.PublicKey]*pacetest.Link{}}
			g := shardrpctest.NewSegment(t, erasure.Code{K: 2, N: 5}, 2*row, 1)
			s.descriptors[g.Name()] = g
			j, crew := s.job(g, map[int]int{4: 5}), s.crew()
			j.Vault = s
			var uplinks []*pacetest.Line
			for _, from := range crew.order(j) {
				s.net.Nodes[from.Row].Keep(t, s.net.Vault, g, from.Row)
				uplink := &pacetest.Line{Rate: rate}
				uplinks, s.links[from.Node] = append(uplinks, uplink), &pacetest.Link{Lines: []*pacetest.Line{uplink}}
			}
			uplinks[0].Rate = firstRate
			begun := time.Now()
			crew.Work(t.Context(), []Job{j}, never())
			took, read := time.Since(begun), int64(0)
			for _, uplink := range uplinks {
				read += uplink.Carried.Load()
			}
			if r := s.result(); r.Err != nil || !s.has(5, g, 4) {
				t.Fatal(r.Err)
			}
			if read > 2*row*9/8 || took > (row/rate+6)*time.Second {
				t.Errorf("the first source sends %d bytes a second: %d bytes were read in %v", firstRate, read, took)
			}
		})
	}
}

func TestHoldersThatWereFastAreAskedFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, 7)
		j, crew := s.job(s.segment(1, 5), map[int]int{5: 6}), s.crew()
		for i, from := range j.From {
			ended := crew.speeds.Ask(from.Node, j.Segment.RowSize)
			time.Sleep(time.Duration(len(j.From)-i) * time.Second)
			ended(true)
		}
		order := crew.order(j)
		slices.Reverse(order)
		if !slices.Equal(order, j.From) {
			t.Errorf("the slowest come in the order %v, not %v", order, j.From)
		}
	})
}
