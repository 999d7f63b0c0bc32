package concern

import (
	"encoding/json"
	"time"

	"holdfast/internal/notify"
)

// OfJob returns the only concern in a job's record. Each alarm, as jobs.State.Alarm names it, is a new occasion of it.
func OfJob(alarm string) Concern { return Concern{Kind: "job", Severity: Critical, Occasion: alarm} }

// earlierJobRecord reads a job's file that has only the last alarm of each route, without a time.
// Anything else gives an empty record.
func earlierJobRecord(stored []byte) record {
	told := record{}
	var alarms map[string]string
	if json.Unmarshal(stored, &alarms) != nil {
		return told
	}
	for route, alarm := range alarms {
		told[route] = notify.Reminders{}
		told[route].Sent(notify.Notice{Condition: OfJob(alarm).Condition()}, time.Unix(0, 0))
	}
	return told
}
