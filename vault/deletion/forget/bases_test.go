//go:build slow

package forget

import (
	"testing"
	"time"

	"holdfast/ledger"
)

func TestBasesLastAsLongAsTheHistory(t *testing.T) {
	const day = 24 * time.Hour
	base := []string{"job:db", "log:postgresql"}
	usual := ledger.Terms{Retention: 30 * day, Expiry: ledger.Expiry{After: int64(90 * day / time.Second), Newer: 7}}
	retained := usual
	retained.Retention = 365 * day
	for name, c := range map[string]struct {
		tags  []string
		age   time.Duration
		terms ledger.Terms
		want  bool
	}{
		"an ordinary dump":      {[]string{"job:db", "catalog:x"}, day, usual, false},
		"in the oldest state":   {base, 94 * day, usual, true},
		"before the history":    {base, 95 * day, usual, false},
		"a longer retention":    {base, 360 * day, retained, true},
		"a history without end": {base, 3000 * day, ledger.Terms{Retention: day}, true},
	} {
		if got := isNeededBase(c.tags, c.age, c.terms); got != c.want {
			t.Errorf("%s: needed is %t", name, got)
		}
	}
}
