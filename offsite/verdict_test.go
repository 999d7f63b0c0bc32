//go:build slow

package offsite

import (
	"testing"

	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
)

func TestUnpluggingADeadDiskEndsNoAlarm(t *testing.T) {
	var r destination.Record
	r.Address, _ = remote.ParseAddress(t.TempDir())
	for cause, stays := range map[destination.Cause]bool{destination.OtherCause: true, destination.Gone: true, destination.VaultAway: false, "": false} {
		r.Failure.Cause = cause
		if leavesVerdict(r, remote.ErrAway) != stays || leavesVerdict(r, nil) {
			t.Errorf("after %q, the alarm should stay: %v", cause, stays)
		}
	}
}
