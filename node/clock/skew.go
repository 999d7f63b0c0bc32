package clock

import (
	"time"

	"holdfast/ledger"
)

// Corrected is the time by which a node judges how long its certificate and its roster hold.
//
// SPEC: While its clock is off, a node judges certificates and the roster by the other nodes' time.
// So a dead battery makes no certificate invalid, and hides none that has expired.
func Corrected(now time.Time, ahead time.Duration) time.Time {
	if Unusable(ahead) {
		return now.Add(ahead)
	}
	return now
}

// Unusable reports whether a clock is so far from the others' that certificates made
// now would not hold there.
func Unusable(skew time.Duration) bool { return skew.Abs() > ledger.ClockSkew }
