package archiver

import (
	"time"

	"golang.org/x/sys/unix"

	"holdfast/snapshot"
)

// systemTime is a time that no stamp of an earlier change on a local disk exceeds.
func systemTime() time.Time { return readClock(unix.CLOCK_REALTIME) }

// stampFloor is a time that no stamp of a later change on a local disk falls below.
func stampFloor() time.Time { return readClock(unix.CLOCK_REALTIME_COARSE) }

// awaitStampsAfter returns when every change gets a stamp after t. Linux stamps files by its coarse clock, or later.
// The wait is limited, since the clock may be set back meanwhile.
func awaitStampsAfter(t time.Time) {
	const step = 500 * time.Microsecond
	pause := unix.NsecToTimespec(int64(step))
	for waited := time.Duration(0); waited < snapshot.FineStamp && !stampFloor().After(t); waited += step {
		_ = unix.Nanosleep(&pause, nil) // a signal only shortens one step
	}
}

func readClock(id int32) time.Time {
	var now unix.Timespec
	_ = unix.ClockGettime(id, &now) // it fails only for unknown clocks
	return time.Unix(now.Unix())
}
