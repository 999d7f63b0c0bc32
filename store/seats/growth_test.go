package seats

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"holdfast/internal/system/diskspace"
)

const gib = 1 << 30

// live notes one sample a day on a disk of 1,000 GiB, and returns the last gauge.
func live(changes []int64) (Gauge, time.Time) {
	record := &growth{Folders: map[string][]sample{}}
	now, d := time.Date(2027, 1, 1, 3, 0, 0, 0, time.UTC), diskspace.Disk{Size: 1000 * gib, Free: 1000 * gib}
	days := record.note("a", d, now)
	for _, change := range changes {
		now, d.Free = now.Add(day), d.Free-change*gib
		days = record.note("a", d, now)
	}
	return forecast(Gauge{Disk: d}, days, now), now
}

func TestForecast(t *testing.T) {
	weekly := slices.Repeat([]int64{0, 0, 0, 0, 0, 140}, 5)
	for name, c := range map[string]struct {
		changes             []int64
		perDay              int64
		measured, soon, low bool
	}{
		"the first backup alone":      {changes: []int64{600}},
		"the first backup, and rest":  {changes: []int64{600, 1, 1}, perDay: 1, measured: true},
		"steady growth":               {changes: []int64{40, 40, 40}, perDay: 40, measured: true, soon: true},
		"junk that was freed":         {changes: []int64{2, 500, -490, 2}, perDay: 2, measured: true},
		"weekly backups":              {changes: weekly, perDay: 23, measured: true, soon: true},
		"growth that ended long ago":  {changes: append(slices.Repeat([]int64{20}, 40), make([]int64, 31)...), measured: true},
		"a quiet disk that is filled": {changes: []int64{910, 0, 0}, measured: true, low: true},
	} {
		g, now := live(c.changes)
		if g.PerDay/gib != c.perDay || g.Measured != c.measured || g.FillsSoon(now) != c.soon || g.IsLow() != c.low {
			t.Errorf("%s: %d GiB a day, measured %v, full at %v, low %v", name, g.PerDay/gib, g.Measured, g.FullAt, g.IsLow())
		}
	}
}

func FuzzGrowthRecord(f *testing.F) {
	f.Add([]byte(`{"folders":{"a":[{"at":"2027-01-01T03:00:00Z","used":5},{"at":"2027-01-09T03:00:00Z","used":-9000000000000000000}]}}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		home, now := t.TempDir(), time.Date(2027, 1, 20, 0, 0, 0, 0, time.UTC)
		if err := os.Mkdir(HomeDir(home), 0o700); err != nil || os.WriteFile(filepath.Join(HomeDir(home), growthName), text, 0o600) != nil {
			t.Fatal("cannot write the record")
		}
		d := diskspace.Disk{Size: gib, Free: gib / 2}
		days := readGrowth(home, Layout{Folders: []Folder{{ID: "a"}}}).note("a", d, now)
		if g := forecast(Gauge{Disk: d}, days, now); len(days) > keptDays || !g.FullAt.IsZero() && g.FullAt.Before(now) {
			t.Errorf("%d samples, full at %v", len(days), g.FullAt)
		}
	})
}
