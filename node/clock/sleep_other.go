//go:build !linux && !darwin

package clock

import "time"

// timeAsleep adds nothing here. On Windows, Go's monotonic clock already counts sleep.
func timeAsleep() time.Duration { return 0 }
