package gateway

import (
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
)

// oneQuota is a table in which every bucket has the same quota.
type oneQuota struct {
	table.View
	quota table.Quota
}

func (v oneQuota) Get([]byte) (table.Row, bool, error) {
	return v.quota.Row(bucket.Prefix("shops")), true, nil
}

func TestALargerQuotaEndsTheAlarmRightAfterARefusal(t *testing.T) {
	var r refusals
	for _, step := range []struct {
		limit  int64
		alarms int
	}{{100, 1}, {100, 1}, {1000, 0}} {
		r.note("shops", time.Now())
		all, err := r.concerns(oneQuota{quota: table.Quota{Limit: step.limit, Used: 100}}, time.Now())
		if err != nil || len(all) != step.alarms {
			t.Errorf("with a quota of %d: %v, %v", step.limit, all, err)
		}
	}
}
