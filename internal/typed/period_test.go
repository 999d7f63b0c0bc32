package typed

import (
	"testing"
	"time"
)

func FuzzPeriod(f *testing.F) {
	known := map[string]string{
		"2026":             "2026-01-01 00:00:00 2026-12-31 23:59:59",
		"2026-02":          "2026-02-01 00:00:00 2026-02-28 23:59:59",
		"March 2026":       "2026-03-01 00:00:00 2026-03-31 23:59:59",
		"2026-03-04":       "2026-03-04 00:00:00 2026-03-04 23:59:59",
		"04.03.2026 10:30": "2026-03-04 10:30:00 2026-03-04 10:30:00",
		"2d ago":           "2026-12-08 00:00:00 2026-12-08 00:00:00",
	}
	for text := range known {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		first, last, err := ParsePeriod(text, time.Date(2026, 12, 10, 0, 0, 0, 0, time.UTC))
		got := first.Format(time.DateTime) + " " + last.Format(time.DateTime)
		if want, ok := known[text]; ok && got != want || err == nil && last.Before(first) {
			t.Fatalf("%q: %s, %v", text, got, err)
		}
	})
}
