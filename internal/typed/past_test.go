package typed

import (
	"testing"
	"time"
)

func TestParsePast(t *testing.T) {
	now := time.Date(2026, 12, 20, 12, 0, 0, 5e8, time.FixedZone("", 3600))
	for text, want := range map[string]string{
		"2026-12-10":              "2026-12-10T23:59:59.999+01:00",
		"2026-12-10 18:00:07":     "2026-12-10T18:00:07.999+01:00",
		"2026-12-10T18:00:00.25Z": "2026-12-10T18:00:00.25Z",
		"3d":                      "2026-12-17T12:00:00.5+01:00",
		"6h ago":                  "2026-12-20T06:00:00.5+01:00",
	} {
		if got, err := ParsePast(text, now); err != nil || got.Truncate(time.Millisecond).Format(time.RFC3339Nano) != want {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "3m", "01/02/2026", "soon"} {
		if got, err := ParsePast(text, now); err == nil {
			t.Errorf("%q: %v", text, got)
		}
	}
}
