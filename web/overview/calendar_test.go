//go:build slow

package overview

import (
	"maps"
	"testing"
	"time"

	"holdfast/vault/catalog"
	"holdfast/vault/view/treetest"
)

func TestCalendarsAndGrowth(t *testing.T) {
	now, v := time.Date(2026, 3, 4, 12, 0, 0, 0, time.Local), &treetest.Vault{}
	add := func(host string, daysAgo int, size int64) *catalog.Snapshot {
		s := v.Add()
		s.Info.Host, s.Info.Stats.Bytes, s.Link.Time = host, size, now.AddDate(0, 0, -daysAgo)
		return s
	}
	add("office", 400, 10)
	add("till", 1, 5)
	add("office", 1, 20)
	add("office", 1, 30)
	last := add("office", 0, 25).ID()
	add("office", 0, 1).Info.Partial = true
	got := calendars([]catalog.Source{{Host: "office", ID: last, Paths: []string{"/a", "/b", "/c", "/d", "/e", "/f"}}}, v.All, now)
	if len(got[0].AllPaths) != 6 {
		t.Errorf("paths are missing: %v", got[0].AllPaths)
	}
	if want := map[string]Day{"2026-03-03": {Whole: 2}, "2026-03-04": {Whole: 1, Lacking: 1}}; len(got) != 1 || !maps.Equal(got[0].Days, want) {
		t.Errorf("%+v", got)
	}
	if p := growth(v.All); len(p) != 3 || p[0].Bytes != 10 || p[1].Bytes != 35 || p[2].Bytes != 30 {
		t.Errorf("%+v", p)
	}
}
