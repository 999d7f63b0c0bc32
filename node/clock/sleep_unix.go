//go:build linux || darwin

package clock

import (
	"time"

	"golang.org/x/sys/unix"
)

// timeAsleep returns how long the machine has slept since its boot. Setting the time moves neither of the two clocks.
func timeAsleep() time.Duration {
	var boot, awake unix.Timespec
	if unix.ClockGettime(bootClock, &boot) != nil || unix.ClockGettime(awakeClock, &awake) != nil {
		return 0 // sleep then counts as a jump
	}
	return time.Duration(boot.Nano() - awake.Nano())
}
