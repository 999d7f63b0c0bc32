package watchcmd

import (
	"errors"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/internal/statuscmd"
	"holdfast/cmd/holdfast/internal/statustext"
	"holdfast/internal/vault/newstext"
	"holdfast/ledger"
	"holdfast/vault/drillbook"
)

// A scheduled drill that stays away is an alarm of status, and news once on each day.
func TestOverdueDrill(t *testing.T) {
	due := time.Date(2027, 1, 8, 6, 0, 0, 0, time.UTC)
	e := drillbook.Entry{Device: "till", Drill: ledger.Drill{Result: ledger.DrillPassed, Time: ledger.Millis(due.AddDate(0, 0, -7)), Every: 7 * 86400, Due: ledger.Millis(due)}}
	ids := map[string]bool{}
	for _, late := range []time.Duration{-time.Hour, 0, time.Hour, 2 * time.Hour, 25 * time.Hour} {
		s := drillbook.Standing{Entries: []drillbook.Entry{e}, Now: due.Add(late)}
		n, overdue := drillNews(s, ledger.Charter{})[0], late > 0
		ids[n.ID] = true
		if n.Open != overdue || (n.Kind == newsDrillOverdue) != overdue || strings.HasPrefix(newstext.NewsText(n), "OVERDUE") != overdue || errors.Is(statuscmd.DrillAttention(s, nil), statustext.ErrAttention) != overdue {
			t.Errorf("%s late: %+v", late, n)
		}
	}
	if len(ids) != 3 {
		t.Errorf("told as %v", ids)
	}
}
