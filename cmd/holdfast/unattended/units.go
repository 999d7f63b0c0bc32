package unattended

import (
	"strings"

	"holdfast/health/timeralarm"
)

// The names of timers begin with these, and end with a part of the vault's ID: a guardian may watch several vaults.
const (
	WatchUnits = timeralarm.WatchUnits
	DrillUnits = timeralarm.DrillUnits
)

// IsTimer reports whether a name is that of a watch's or a drill's timer.
func IsTimer(name string) bool {
	return strings.HasPrefix(name, WatchUnits) || strings.HasPrefix(name, DrillUnits)
}
