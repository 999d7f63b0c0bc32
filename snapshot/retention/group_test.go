package retention

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func idsKept(p Policy, all []Snapshot) string {
	var ids []string
	for _, g := range p.Groups(all) {
		for _, d := range g.Decisions {
			if d.Stays() {
				ids = append(ids, d.ID)
			}
		}
	}
	slices.Sort(ids)
	return strings.Join(ids, " ")
}

func TestGroupBy(t *testing.T) {
	all := []Snapshot{
		{ID: "a", Host: "db", Tags: []string{"x", "y"}},
		{ID: "b", Host: "db", Tags: []string{"y", "x"}},
		{ID: "c", Host: "db", Tags: []string{"x", "y"}},
		{ID: "d", Host: "db"},
		{ID: "e", Host: "db", Partial: true},
		{ID: "f", Host: "web"},
		{ID: "g", Host: "web"},
		{ID: "h", Host: "web", Paths: []string{"/etc"}},
		{ID: "i", Host: "web", Device: "thief"},
		{ID: "j", Host: "db", Origin: "thief", List: "thief"},
		{ID: "k", Host: "db", Origin: "thief", List: "thief"},
	}
	for i := range all {
		all[i].Number = int64(i + 1)
	}
	for list, want := range map[string]string{
		"host,paths": "c d e f g h i j k", "host": "c d e g h i j k", "paths": "d e f g h i j k", "": "d e g h i j k", "tags": "b c d e g h i j k",
	} {
		by, err := ParseGrouping(list)
		if got := idsKept(Policy{Last: 2, By: by}, all); err != nil || got != want {
			t.Errorf("by %q: %s, want %s (%v)", list, got, want, err)
		}
	}
}

func TestWithinPeriods(t *testing.T) {
	var all []Snapshot
	for i, text := range []string{"2024-03-01 10:00", "2024-06-01 10:00", "2025-11-03 10:00", "2025-12-26 10:00", "2025-12-30 09:00", "2025-12-30 09:30", "2025-12-30 10:00", "2025-12-31 09:00", "2027-01-01 00:00"} {
		at, _ := time.Parse("2006-01-02 15:04", text)
		all = append(all, Snapshot{ID: string(rune('a' + i)), Time: at, Partial: i == 8})
	}
	const days = 24 * time.Hour
	for want, p := range map[string]Policy{
		"f g h i": {WithinHourly: days}, "g h i": {WithinDaily: days}, "d h i": {WithinWeekly: 30 * days},
		"c h i": {WithinMonthly: 90 * days}, "b h i": {WithinYearly: 600 * days}, "a b h i": {WithinYearly: 900 * days},
	} {
		if got := idsKept(p, all); got != want || p.Empty() {
			t.Errorf("%+v keeps %s, want %s", p, got, want)
		}
	}
}

func FuzzParseGrouping(f *testing.F) {
	f.Add("host, paths,tags")
	f.Add("hots")
	f.Fuzz(func(t *testing.T, list string) {
		by, err := ParseGrouping(list)
		more, again := ParseGrouping(list + ",tags")
		if by.Tags = true; (err == nil) != (again == nil) || err == nil && more != by {
			t.Errorf("%+v, %v; with tags %+v, %v", by, err, more, again)
		}
	})
}
