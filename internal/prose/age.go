package prose

import "time"

// Age says how long ago something was; a clock that is ahead makes it no time at all.
func Age(at, now time.Time) string {
	return FormatSpan(max(now.Sub(at), time.Second).Truncate(time.Second))
}
