package overview

import (
	"slices"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/vault/catalog"
)

// series is what the snapshots of one source have in common. Closed ones have only their device.
type series struct {
	maker             ident.PublicKey
	host, paths, list string
}

func seriesOf(s catalog.Snapshot) series {
	return series{s.Maker(), s.Info.Host, strings.Join(slices.Sorted(slices.Values(s.Names())), "\x00"), s.ListID()}
}

// Lacks reports whether a snapshot has less than its backup was to store.
func Lacks(s catalog.Snapshot) bool {
	return s.Info.Partial || s.Info.Stats.Unread > 0 || len(s.Info.Emptied) > 0
}

// calendars counts the snapshots of each source by day.
func calendars(sources []catalog.Source, all []catalog.Snapshot, now time.Time) (out []Source) {
	days, byID := map[series]map[string]Day{}, map[string]map[string]Day{}
	first := now.AddDate(0, 0, -CalendarDays)
	for _, s := range all {
		key := seriesOf(s)
		if days[key] == nil {
			days[key] = map[string]Day{}
		}
		if byID[s.ID()] = days[key]; s.When().Before(first) {
			continue
		}
		date := s.When().Local().Format(time.DateOnly)
		day := days[key][date]
		if Lacks(s) {
			day.Lacking++
		} else {
			day.Whole++
		}
		days[key][date] = day
	}
	for _, src := range sources {
		out = append(out, Source{
			Device: src.Device, Host: src.Host, Paths: fewPaths(src.Paths), AllPaths: src.Paths,
			Last: src.Last, Overdue: src.Overdue(now), Empty: src.Empty, Days: byID[src.ID],
		})
	}
	return out
}

// growth adds up the newest complete snapshot of each source, for each day that has one.
func growth(all []catalog.Snapshot) (points []Point) {
	all = slices.DeleteFunc(slices.Clone(all), func(s catalog.Snapshot) bool { return !s.Open || s.Info.Partial })
	slices.SortStableFunc(all, func(a, b catalog.Snapshot) int { return a.When().Compare(b.When()) })
	sizes, sum := map[series]int64{}, int64(0)
	for _, s := range all {
		key, size := seriesOf(s), max(s.Info.Stats.Bytes, 0)
		sum, sizes[key] = sum+size-sizes[key], size
		y, m, d := s.When().Local().Date()
		p := Point{time.Date(y, m, d, 0, 0, 0, 0, time.Local), sum}
		if n := len(points); n > 0 && points[n-1].Day.Equal(p.Day) {
			points = points[:n-1]
		}
		points = append(points, p)
	}
	return points
}
