package typed

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	_ "holdfast/internal/dev/seeded"

	"pgregory.net/rapid"
)

func itoa(n int64) string { return strconv.FormatInt(n, 10) }

func TestDurations(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"30d": 30 * day, "30D": 30 * day, "30 d": 30 * day, "30 days": 30 * day, "1 day": day, "1w": 7 * day, "2 weeks": 14 * day, "12h": 12 * time.Hour, "12 hours": 12 * time.Hour,
		"6mo": 6 * month, "6 months": 6 * month, "1y": year, "1 year": year, "90min": 90 * time.Minute, "90 min": 90 * time.Minute, "90s": 90 * time.Second,
		"2y5m7d": 2*year + 5*month + 7*day, "2y5m7d3h": 2*year + 5*month + 7*day + 3*time.Hour, "1y6m": year + 6*month, "5m7d": 5*month + 7*day,
		"1h30m": 90 * time.Minute, "1h 30m": 90 * time.Minute, "10m0s": 10 * time.Minute, "1d12h30m": 36*time.Hour + 30*time.Minute, "1 year, 2 weeks": year + 14*day,
		"1.5d": 36 * time.Hour, "1,5d": 36 * time.Hour, ".5h": 30 * time.Minute, "1.234s": 1234 * time.Millisecond, "1e3d": 1000 * day, "+30d": 30 * day, "0": 0, "0d": 0,
		"1y,6mo": year + 6*month, "1y,6m": year + 6*month, "2 weeks ,3 days": 17 * day, "1d,1,5h": day + 90*time.Minute,
		"30d.": 30 * day, "“30d”": 30 * day, "３０d": 30 * day, "30\u00a0d": 30 * day, "1 000 h": 1000 * time.Hour, "1_000h": 1000 * time.Hour,
	} {
		if got, err := ParseDuration(text, Refused); err != nil || got != want {
			t.Errorf("%q: %v, %v; want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "30", "d", "-5d", "P30D", "30T", "24:00", "½d", "infd", "1.500d", "2,000 h", "300y", "1x", "1d30", "1yr.6mo", "604,800s", "6m", "6M", "1d30m", "5m3h", "6m "} {
		if got, err := ParseDuration(text, Refused); !errors.Is(err, ErrDuration) || !strings.Contains(err.Error(), text) {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
}

// A lone m is what the place says, and never both.
func TestLoneM(t *testing.T) {
	for m, want := range map[M]time.Duration{Months: 6 * month, Minutes: 6 * time.Minute} {
		if got, err := ParseDuration("6m", m); err != nil || got != want {
			t.Errorf("%d: %v, %v", m, got, err)
		}
	}
}

// What Go writes is read as Go reads it.
func TestGoDurations(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := time.Duration(rapid.Int64Range(0, int64(1000*day)).Draw(t, "d")).Truncate(time.Microsecond)
		if got, err := ParseDuration(want.String(), Refused); err != nil || got.Round(time.Microsecond) != want {
			t.Fatalf("%v: %v, %v", want, got, err)
		}
	})
}
