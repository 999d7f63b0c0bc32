package ruleflags

import (
	"fmt"
	"strings"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
)

// TimeRange is what a new vault can have for one of its times. Both bounds are whole days.
type TimeRange struct{ Least, Most time.Duration }

// Parse reads a time, and refuses one outside the range. With allowsShort it applies only the upper bound.
func (r TimeRange) Parse(text string, allowsShort bool) (time.Duration, error) {
	d, err := cli.ParseSpan(text)
	isShort := d < r.Least && !allowsShort
	isOutside := isShort || d > r.Most
	if err == nil && isOutside {
		const day = 24 * time.Hour
		err = fmt.Errorf("%s is out of range; choose from %s to %s", text, prose.Plural(int(r.Least/day), "day"), prose.Plural(int(r.Most/day), "day"))
	}
	return d, err
}

// AllowsShortTimes reports whether the vaults of a network have no least times.
func AllowsShortTimes(network string) bool { return strings.HasPrefix(network, "test-") }
