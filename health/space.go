package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/health/situation"
	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/store/seats"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/holders"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
	"holdfast/vault/object"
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
		case slices.ContainsFunc(g.Paths, f.Store.IsBroken): // its figures mean nothing, and deleting does not help
		case g.IsFull():
			all = append(all, warning(DiskLow, g.Paths[0], disk+" is full", f.Store.MakeRoom()...))
		case g.FillsSoon(f.Now):
			text := fmt.Sprintf("%s will be %s: backups have %s of space left, and it grows by %s a day", disk, Forecast(g, f.Now), room, prose.FormatSize(g.PerDay))
			all = append(all, warning(DiskFilling, g.Paths[0], text, f.Store.MakeRoom()...))
		case g.IsLow():
			all = append(all, warning(DiskLow, g.Paths[0], disk+" is nearly full: backups have "+room+" of space left", f.Store.MakeRoom()...))
		}
	}
	return all
}

// FollowsFromVerdict reports whether a concern has the cause that an unsafe verdict names: a full or damaged disk.
func (f Facts) FollowsFromVerdict(c concern.Concern) bool {
	if f.Verdict().Safe() {
		return false
	}
	switch c.Kind {
	case OperatorTrouble:
		return f.Store.Alone && f.namesDamagedFolders()
	case DiskLow:
		return f.lacksRoom() && slices.ContainsFunc(f.Disks, func(g seats.Gauge) bool { return g.Paths[0] == c.Key && g.IsFull() })
	case JobFailed:
		return f.lacksRoom() && slices.ContainsFunc(f.Jobs, func(s jobs.State) bool { return s.Name == c.Key && speaksOfRoom(s.Error) })
	}
	return c.Kind == bucketview.GatewayFull && f.lacksRoom()
}

// speaksOfRoom reports whether a job's error is that of a backup which found too little room. The record has only its text.
func speaksOfRoom(text string) bool {
	signs := []string{object.ErrFull.Error(), holders.ErrNoRoom.Error(), "the store is full", situation.NoInodesLeft, "less than a safe margin"}
	return slices.ContainsFunc(signs, func(sign string) bool { return strings.Contains(text, sign) })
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
