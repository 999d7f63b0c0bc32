package typed

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"holdfast/internal/lazy"
)

// ErrPercent says that a text is no part of a whole.
var ErrPercent = errors.New("not a percentage above 0 and up to 100")

// ParsePercent reads a part of a whole, as "5%", "5,5 %" or "0.5", and returns it between 0
// and 1.
func ParsePercent(s string) (float64, error) {
	n, clear, ok := number(strings.TrimSpace(strings.TrimSuffix(Plain(s), "%")))
	if !clear || !ok || n <= 0 || n > 100 {
		return 0, fmt.Errorf("%w: %q", ErrPercent, s)
	}
	return n / 100, nil
}

var (
	spaced    = lazy.Regexp(`^\d{1,3}([ '_]\d{3})+([.,]\d+)?$`)
	dots      = lazy.Regexp(`^\d{1,3}(\.\d{3}){2,}(,\d+)?$|^\d{1,3}(\.\d{3})+,\d+$`)
	commas    = lazy.Regexp(`^\d{1,3}(,\d{3}){2,}(\.\d+)?$|^\d{1,3}(,\d{3})+\.\d+$`)
	ambiguous = lazy.Regexp(`^[1-9]\d{0,2}[.,]\d{3}$`)
)

// number reads a number that is not negative. A comma is a point for some, and either may
// part thousands: "1.500" and "2,000" could be a thousand times more or less, and are
// not clear.
func number(s string) (n float64, clear, ok bool) {
	if ambiguous().MatchString(s) {
		return 0, false, false
	}
	switch {
	case spaced().MatchString(s):
		s = strings.NewReplacer(" ", "", "'", "", "_", "", ",", ".").Replace(s)
	case dots().MatchString(s):
		s = strings.NewReplacer(".", "", ",", ".").Replace(s)
	case commas().MatchString(s):
		s = strings.ReplaceAll(s, ",", "")
	case strings.Count(s, ",") == 1 && !strings.Contains(s, "."):
		s = strings.Replace(s, ",", ".", 1)
	}
	n, err := strconv.ParseFloat(s, 64)
	return n, true, err == nil && n >= 0 && !math.IsInf(n, 0)
}
