package seats

import (
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/mounts"
	"holdfast/internal/system/stall"
)

// Gauge is how full one file system of a store is, in bytes.
type Gauge struct {
	diskspace.Disk
	Paths    []string  // of the store's folders on it
	Measured bool      // its growth has been watched for long enough
	PerDay   int64     // its growth, whichever program writes there
	FullAt   time.Time // when backups will stop at that pace; zero if not within MostForecast
}

// Room returns what backups can still take.
func (g Gauge) Room() int64 { return RoomForBackups(g.Disk) }

// Reserved returns the part of Free that backups leave.
func (g Gauge) Reserved() int64 { return g.Free - g.Room() }

// IsLow reports whether less than a tenth is left of what backups could use.
//
// SPEC: They warn below a tenth free, or when the disk will be full within a month.
func (g Gauge) IsLow() bool {
	return g.Room() <= RoomForBackups(diskspace.Disk{Free: g.Size, Size: g.Size})/10
}

// IsFull reports whether a backup of a few new files would find no room.
func (g Gauge) IsFull() bool { return g.Room() < 1<<20 }

// FillsSoon reports whether backups will stop within a month.
func (g Gauge) FillsSoon(now time.Time) bool {
	return !g.FullAt.IsZero() && g.FullAt.Before(now.AddDate(0, 0, 31))
}

// Gauges measures the file systems of the folders that are there and tell their size, and notes that in the home for
// later forecasts.
func Gauges(home string, l Layout, now time.Time) (all []Gauge) {
	type reading struct {
		diskspace.Disk
		space string
	}
	readings := fan.Map(l.Folders, fan.All, func(f Folder) reading {
		r, _ := Ask(l, f, stall.Glance, func() (r reading, _ error) { // a silent disk has no gauge
			if found, _ := ReadFile(f.Dir()); found.Here == f.ID {
				r = reading{diskspace.Measure(f.Dir()), mounts.SpaceOf(f.Dir())}
			}
			return r, nil
		})
		return r
	})
	record := readGrowth(home, l)
	var spaces []string
	for i, r := range readings {
		if r.Size == 0 {
			continue
		}
		days := record.note(l.Folders[i].ID, r.Disk, now)
		if at := slices.Index(spaces, r.space); at >= 0 {
			all[at].Paths = append(all[at].Paths, l.Folders[i].Path)
			continue
		}
		spaces, all = append(spaces, r.space), append(all, forecast(Gauge{Disk: r.Disk, Paths: []string{l.Folders[i].Path}}, days, now))
	}
	record.save(home)
	return all
}
