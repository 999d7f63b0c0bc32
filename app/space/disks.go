package space

import (
	"context"
	"slices"
	"strings"
	"time"

	"holdfast/internal/prose"
	"holdfast/node/ownstore"
	"holdfast/store/seats"
)

// Disk is one file system of this machine's store, and what takes its space. It counts all vaults of the store.
type Disk struct {
	seats.Gauge
	ownstore.Use
	Seats int // that have their main folder there
}

// OfDisks asks the seats of a home's store what they keep on some of its file systems. It starts no node.
func OfDisks(ctx context.Context, home string, gauges []seats.Gauge) (all []Disk) {
	l, err := seats.Load(home)
	if err != nil || len(gauges) == 0 {
		return nil
	}
	folders := ownstore.Survey(ctx, l)
	for _, g := range gauges {
		d := Disk{Gauge: g, Use: ownstore.Use{Counted: true}}
		for _, f := range folders {
			if slices.Contains(g.Paths, f.Path) {
				d.Use, d.Seats = d.Plus(f.Use), d.Seats+len(l.In(f.Folder))
			}
		}
		all = append(all, d)
	}
	return all
}

// Sum adds some disks up. It has no forecast.
func Sum(disks []Disk) Disk {
	all := Disk{Use: ownstore.Use{Counted: true}}
	for _, d := range disks {
		all.Size, all.Free, all.Use = all.Size+d.Size, all.Free+d.Free, all.Plus(d.Use)
	}
	return all
}

// Taker is one thing that takes space on a disk.
type Taker struct {
	Kind  string `json:"kind"`  // data, trash, leftovers, logs or other; unknown if a seat has not answered
	Bytes int64  `json:"bytes"` // that it takes
}

// Takers lists what takes the part of the disk that is not free. It leaves out what takes nothing.
func (d Disk) Takers() []Taker {
	rest := Taker{"other", d.Size - d.Free - d.Stored}
	if !d.Counted {
		rest.Kind = "unknown"
	}
	all := []Taker{{"data", d.Stored - d.Trash - d.Leftovers - d.Logs}, {"trash", d.Trash}, {"leftovers", d.Leftovers}, {"logs", d.Logs}, rest}
	return slices.DeleteFunc(all, func(t Taker) bool { return t.Bytes <= 0 })
}

// TakersText is Takers in words.
func (d Disk) TakersText() string {
	names := map[string]string{
		"data": "stored data", "trash": "trash", "leftovers": "leftovers of unfinished backups", "logs": "uncommitted writes to buckets",
		"other": "other files", "unknown": "not known",
	}
	var parts []string
	for _, t := range d.Takers() {
		parts = append(parts, prose.FormatSize(t.Bytes)+" "+names[t.Kind])
	}
	return strings.Join(parts, ", ")
}

// DiskJSON is one file system of this machine's store.
type DiskJSON struct {
	Folders []string `json:"folders"`                  // the store's folders on it
	Size    int64    `json:"size"`                     // in bytes
	Free    int64    `json:"free"`                     // in bytes
	Room    int64    `json:"room"`                     // what backups can still take of that
	TakenBy []Taker  `json:"taken_by"`                 // what uses the rest
	PerDay  *int64   `json:"growth_per_day,omitempty"` // missing until it has been watched for two days
	FullAt  string   `json:"full_on,omitempty"`        // the estimated date; missing if not within ten years
}

// JSON returns the disks for a message; nil for none.
func JSON(disks []Disk) (all []DiskJSON) {
	for _, d := range disks {
		one := DiskJSON{Folders: d.Paths, Size: d.Size, Free: d.Free, Room: d.Room(), TakenBy: append([]Taker{}, d.Takers()...)}
		if d.Measured {
			one.PerDay = new(d.PerDay)
		}
		if !d.FullAt.IsZero() {
			one.FullAt = d.FullAt.Format(time.DateOnly)
		}
		all = append(all, one)
	}
	return all
}
