//go:build slow

package health_test

import (
	"testing"

	"holdfast/internal/alarm/health"
	"holdfast/internal/bucket/journal"
	"holdfast/internal/bucket/tablestore"
	"holdfast/internal/remedy"
	"holdfast/internal/vault/buckets/bucketview"
	"holdfast/internal/vault/situation"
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
