package health

import (
	"fmt"
	"slices"
	"time"

	"holdfast/internal/concern"
	"holdfast/internal/format/prose"
	"holdfast/internal/format/seats"
	"holdfast/vault/local"
)

// The kinds for a disk of this machine's store. Their key is its first folder.
const (
	DiskLow     concern.Kind = "disk_low"     // less than a tenth is free
	DiskFilling concern.Kind = "disk_filling" // it will be full within a month
)

// readDisks measures the disks of this machine's store on which the vault has seats.
func (f *Facts) readDisks(h local.Home, now time.Time) {
	if len(f.Store.Folders) == 0 {
		return
	}
	l, err := seats.Load(h.Dir)
	if err != nil {
		return
	}
	f.Disks = slices.DeleteFunc(seats.Gauges(h.Dir, l, now), func(g seats.Gauge) bool {
		return !slices.ContainsFunc(g.Paths, func(path string) bool { return slices.Contains(f.Store.Paths(), path) })
	})
}

func (f Facts) ofDisks() (all []concern.Concern) {
	for _, g := range f.Disks {
		disk, room := "the disk with "+prose.Some(g.Paths), prose.FormatSize(g.Room())
		switch {
		case g.IsFull():
			all = append(all, warning(DiskLow, g.Paths[0], disk+" is full", f.Store.MakeRoom()))
		case g.FillsSoon(f.Now):
			text := fmt.Sprintf("%s will be %s: backups have %s of space left, and it grows by %s a day", disk, Forecast(g, f.Now), room, prose.FormatSize(g.PerDay))
			all = append(all, warning(DiskFilling, g.Paths[0], text, f.Store.MakeRoom()))
		case g.IsLow():
			all = append(all, warning(DiskLow, g.Paths[0], disk+" is nearly full: backups have "+room+" of space left", f.Store.MakeRoom()))
		}
	}
	return all
}

// Forecast says about when a disk will be full.
func Forecast(g seats.Gauge, now time.Time) string {
	switch {
	case g.IsFull():
		return "full"
	case !g.Measured:
		return "growth not known yet"
	case g.FullAt.IsZero():
		return "not filling up"
	}
	return "full in about " + prose.Plural(Roughly(g.FullAt.Sub(now)))
}

// Roughly rounds a time to days, months or years. Unit is the English singular.
func Roughly(d time.Duration) (n int, unit string) {
	switch days := int(d.Hours()/24 + 0.5); {
	case days < 60:
		return max(days, 1), "day"
	case days < 730:
		return (days + 15) / 30, "month"
	default:
		return (days + 182) / 365, "year"
	}
}
