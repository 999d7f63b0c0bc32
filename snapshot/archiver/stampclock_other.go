//go:build !linux

package archiver

import "time"

// systemTime is a time that no stamp of an earlier change on a local disk exceeds.
func systemTime() time.Time {
	return time.Now().Round(0) //nolint:forbidigo // compared with stamps from the system's clock
}

// stampFloor is only compared with a margin on these systems.
func stampFloor() time.Time { return systemTime() }

// awaitStampsAfter need not wait: on these systems no stamp counts as exact.
func awaitStampsAfter(time.Time) {}
