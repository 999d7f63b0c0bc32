package clock

import "golang.org/x/sys/unix"

const (
	bootClock  = unix.CLOCK_MONOTONIC_RAW
	awakeClock = unix.CLOCK_UPTIME_RAW
)
