//go:build slow

package census

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/networkrpc"
)

func TestWhoseWordMakesAnAbsence(t *testing.T) {
	const day = 24 * time.Hour
	now, cafe := time.Date(2027, 7, 1, 0, 0, 0, 0, time.UTC), ident.PublicKey{1}
	says := func(node byte, ahead time.Duration) networkrpc.Report {
		r := networkrpc.Report{Node: ident.PublicKey{node}, Answered: true}
		if ahead != 0 {
			r.About.Absent = []networkrpc.Absence{{Node: cafe, Until: ledger.Millis(now.Add(ahead))}}
		}
		return r
	}
	for name, c := range map[string]struct {
		reports []networkrpc.Report
		want    time.Duration
	}{
		"two nodes, of which one exaggerates": {[]networkrpc.Report{says(2, 3*day), says(3, 6*day), says(4, 0)}, 3 * day},
		"one of two":                          {[]networkrpc.Report{says(2, 3*day), says(3, 0)}, 0},
		"the only one that answers":           {[]networkrpc.Report{{Node: cafe}, says(2, 3*day)}, 3 * day},
		"the node itself":                     {[]networkrpc.Report{says(2, 0), says(1, day)}, day},
		"it has taken that back":              {[]networkrpc.Report{says(2, day), says(3, day), says(1, 0)}, 0},
		"it is overdue":                       {[]networkrpc.Report{says(2, -day), says(3, -day)}, 0},
		"longer than can be announced":        {[]networkrpc.Report{says(2, 30*day), says(3, 30*day)}, 0},
	} {
		want := now.Add(c.want)
		if c.want == 0 {
			want = time.Time{}
		}
		if got := awayUntil(cafe, c.reports, now); !got.Equal(want) {
			t.Errorf("%s: away until %v, not %v", name, got, want)
		}
	}
}
