package statuscmd

import (
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/dev/reference"
	"holdfast/internal/vault/bucketview"
	"holdfast/ledger"
	"holdfast/vault/catalog"
	"holdfast/vault/drillbook"
	"holdfast/vault/holders"
	"holdfast/vault/jobs"
	"holdfast/vault/news"
	"holdfast/vault/status"
)

func TestMetricReference(t *testing.T) {
	path, later := filepath.Join(t.TempDir(), "status.prom"), time.Unix(2e9, 0)
	everything := statusView{
		status:  status.Status{Buckets: &bucketview.State{}},
		sources: []catalog.Source{{Due: later, Ended: later}},
		drills:  drillbook.Standing{Entries: []drillbook.Entry{{Drill: ledger.Drill{Estimate: 1}}}},
		jobs:    []jobs.State{{}},
		ends:    []holders.End{{}},
	}
	if err := writeStatusMetrics(path, "shop", everything, []news.News{}, false); err != nil {
		t.Fatal(err)
	}
	reference.CheckTextfile(t, "status", path)
}
