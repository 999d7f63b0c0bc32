package seats

import (
	"cmp"
	"encoding/json"
	"math"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/diskspace"
	"holdfast/internal/typed"
)

// This file holds how the day is estimated on which a disk will be full.
//
// The forecast takes the growth of the last 30 days, without a single leap such as the first backup.

const (
	growthName = "growth.json"
	day        = 24 * time.Hour
	keptDays   = 31
	leastSpan  = 36 * time.Hour // two nightly backups

	// MostForecast is how far a forecast reaches.
	MostForecast = 10 * 365 * day
)

// sample is the last measurement of a day.
type sample struct {
	At   time.Time `json:"at"`
	Used int64     `json:"used"`
}

// growth is the samples of each folder's file system, the oldest first.
type growth struct {
	Folders map[string][]sample `json:"folders"` // by ID
	changed bool
}

// readGrowth returns the record of the folders that a layout still has. A damaged one begins anew.
func readGrowth(home string, l Layout) *growth {
	var found growth
	text, _ := typed.ReadFile(filepath.Join(HomeDir(home), growthName), fileLimit)
	_ = json.Unmarshal(text, &found)
	g := &growth{Folders: map[string][]sample{}}
	for _, f := range l.Folders {
		g.Folders[f.ID] = found.Folders[f.ID]
	}
	return g
}

func (g *growth) save(home string) {
	if text, err := json.Marshal(g); err == nil && g.changed {
		_ = atomicfile.WriteOwned(filepath.Join(HomeDir(home), growthName), text, 0o600) // without it, the forecast comes later
	}
}

// note returns a folder's samples, which end with the present one.
func (g *growth) note(id string, d diskspace.Disk, now time.Time) []sample {
	present := sample{now.Round(0), d.Size - d.Free}
	days := slices.DeleteFunc(g.Folders[id], func(s sample) bool { return s.At.After(now) }) // the clock has been set back
	isNews := true
	if n := len(days); n > 0 && days[n-1].At.Truncate(day).Equal(now.Truncate(day)) {
		isNews = max(present.Used-days[n-1].Used, days[n-1].Used-present.Used) > d.Size/10_000
		days = days[:n-1]
	}
	days = append(days, present)
	for len(days) > 2 && (len(days) > keptDays || now.Sub(days[1].At) > keptDays*day) {
		days = days[1:]
	}
	g.Folders[id], g.changed = days, g.changed || isNews
	return days
}

// step is the change between two samples.
type step struct {
	bytes float64
	span  time.Duration
}

// pace is the size of the change in a day, whichever its direction.
func (s step) pace() float64 { return math.Abs(s.bytes) * float64(day) / float64(max(s.span, day)) }

func forecast(g Gauge, days []sample, now time.Time) Gauge {
	var steps []step
	for i := 1; i < len(days); i++ {
		steps = append(steps, step{float64(days[i].Used) - float64(days[i-1].Used), days[i].At.Sub(days[i-1].At)})
	}
	var sum step
	for _, s := range withoutLeap(steps) {
		sum = step{sum.bytes + s.bytes, sum.span + s.span}
	}
	if g.Measured = sum.span >= leastSpan; !g.Measured {
		return g
	}
	g.PerDay = int64(sum.bytes * float64(day) / float64(sum.span))
	if left := float64(g.Room()) / float64(max(g.PerDay, 1)); g.PerDay > 0 && left < float64(MostForecast/day) {
		g.FullAt = now.Add(time.Duration(left * float64(day)))
	}
	return g
}

// withoutLeap leaves out a step that is three times as steep as any other, or such a rise and such a fall.
func withoutLeap(steps []step) []step {
	slices.SortFunc(steps, func(a, b step) int { return cmp.Compare(b.pace(), a.pace()) })
	switch {
	case len(steps) > 2 && steps[0].bytes*steps[1].bytes < 0 && steps[1].pace() > 3*steps[2].pace():
		return steps[2:]
	case len(steps) > 1 && steps[0].pace() > 3*steps[1].pace():
		return steps[1:]
	}
	return steps
}
