//go:build slow

package statuscmd

import (
	"path/filepath"
	"testing"
	"time"

	"holdfast/health"
	"holdfast/internal/dev/reference"
	"holdfast/ledger"
	"holdfast/placement/margin"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/catalog"
	"holdfast/vault/drillbook"
	"holdfast/vault/holders"
	"holdfast/vault/jobs"
	"holdfast/vault/news"
	"holdfast/vault/status"
)

func TestMetricReference(t *testing.T) {
	path, later := filepath.Join(t.TempDir(), "status.prom"), time.Unix(2e9, 0)
	everything := health.Facts{
		Name: "shop", Unread: []news.News{}, Margin: margin.Report{Level: margin.Whole},
		Status:    status.Status{Buckets: &bucketview.State{}, Capacity: status.Capacity{Known: true}},
		Sources:   []catalog.Source{{Due: later, Ended: later}},
		Drills:    drillbook.Standing{Entries: []drillbook.Entry{{Drill: ledger.Drill{Estimate: 1}}}},
		Jobs:      []jobs.State{{}},
		Databases: []health.Database{{To: later}},
		Ends:      []holders.End{{}},
	}
	if err := writeStatusMetrics(path, viewOf(everything)); err != nil {
		t.Fatal(err)
	}
	reference.CheckTextfile(t, "status", path)
}
