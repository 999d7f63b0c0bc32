package typed

import (
	"fmt"
	"strconv"
	"strings"

	"holdfast/internal/lazy"
)

var (
	twelveHour = lazy.Regexp(`(?i)(^|[ ,;])(0?[1-9]|1[0-2])(:[0-5]\d(?::[0-5]\d)?)? ?([ap])\.?m\b\.?`)
	clock      = lazy.Regexp(`^(?:([01]?\d|2[0-3]):([0-5]\d)|24:00)(?::00)?$`)
)

// Hours24 rewrites each time with am or pm in a text: 7pm becomes 19:00, and 12:30 a.m. becomes 00:30.
func Hours24(text string) string {
	return twelveHour().ReplaceAllStringFunc(text, func(found string) string {
		m := twelveHour().FindStringSubmatch(found)
		hour, _ := strconv.Atoi(m[2]) // the pattern allows only digits
		if hour %= 12; strings.EqualFold(m[4], "p") {
			hour += 12
		}
		if m[3] == "" {
			m[3] = ":00"
		}
		return fmt.Sprintf("%s%02d%s", m[1], hour, m[3])
	})
}

// ParseClock reads a time of day, such as 7:00, 07:00:00 or 7pm, and returns the minutes since midnight. 24:00 is 0.
func ParseClock(s string) (int, error) {
	m := clock().FindStringSubmatch(Hours24(Plain(s)))
	if m == nil {
		return 0, fmt.Errorf("%q is not a time of day such as 07:00", s)
	}
	hour, _ := strconv.Atoi(m[1]) // both are empty for 24:00
	minute, _ := strconv.Atoi(m[2])
	return hour*60 + minute, nil
}
