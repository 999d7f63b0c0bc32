//go:build slow

package health_test

import (
	"testing"

	"holdfast/bucket/journal"
	"holdfast/bucket/tablestore"
	"holdfast/health"
	"holdfast/health/situation"
	"holdfast/internal/remedy"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/status"
)

func TestThinLogsNameNodesOnlyIfSomeAreAway(t *testing.T) {
	log := journal.OpenLog{Seating: journal.Seating{K: 2, Seats: make([]journal.Seat, 4)}, Has: make([]bool, 4)}
	for want, r := range map[remedy.Kind]tablestore.Report{
		situation.KindOf(status.StepStartGateway): {},
		health.AwaitCommit:                        {Running: true},
		health.ServeWithout:                       {Running: true, Unheard: make([]tablestore.Seat, 1)},
	} {
		r.Restartable, r.Open = true, []journal.OpenLog{log}
		if c, _ := health.OfBuckets(&bucketview.State{Report: r}); !c.Plan().Has(want) {
			t.Errorf("%q does not advise %s", c, want)
		}
	}
}
