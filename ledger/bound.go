package ledger

import (
	"fmt"
	"time"
)

const (
	// FreeAttempts are possible at any time, and by any clock.
	FreeAttempts = 1024
	// MaxAttempt is the highest attempt that a clock can open: the end of the year 9999.
	MaxAttempt = maxMillis
)

// CheckAttempt decides whether a member promises anything at an attempt. Its clock opens
// them, one each millisecond: who has a lane's key cannot use up the attempts at a
// height, and a moment later there are new ones. A member that doubts its clock goes no
// higher than FreeAttempts, so that it does not promise away what its clock will open.
// What it has promised before, it goes on with.
//
// SPEC: It reports and votes at attempts above 1,024 only up to its clock in milliseconds
// since 1970, so attempts cannot be exhausted.
func (s LaneState) CheckAttempt(height, attempt int64, now time.Time, doubt func() error) error {
	if attempt <= max(FreeAttempts, s.Floor(height)) {
		return nil
	}
	if attempt > Millis(now) {
		return fmt.Errorf("%w: attempt %d, the clock is at %d", ErrEarly, attempt, Millis(now))
	}
	if err := doubt(); err != nil {
		return fmt.Errorf("%w: attempt %d: %w", ErrEarly, attempt, err)
	}
	return nil
}
