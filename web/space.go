package web

import (
	"slices"
	"time"

	"holdfast/app/space"
	"holdfast/health"
	"holdfast/internal/webpage"
	"holdfast/placement/holdings"
	"holdfast/store/seats"
	"holdfast/web/overview"
)

// diskView is the space of one file system of the store.
type diskView struct {
	Paths    []string
	Free     phrase
	Forecast mark
	Takers   []takerView
}

// takerView is one part of a disk's bar, in percent of its width.
type takerView struct {
	space.Taker
	Name     phrase
	X, Width float64
}

func diskViews(disks []space.Disk, now time.Time) (all []diskView) {
	for _, d := range disks {
		view := diskView{Paths: d.Paths, Free: freeText(d), Forecast: mark{still, forecastText(d.Gauge, now)}}
		if d.IsLow() || d.FillsSoon(now) {
			view.Forecast.Tone = watch
		}
		x := 0.0
		for _, t := range d.Takers() {
			width := 100 * float64(t.Bytes) / float64(d.Size)
			view.Takers, x = append(view.Takers, takerView{t, say("space_by_" + t.Kind), x, width}), x+width
		}
		all = append(all, view)
	}
	return all
}

func freeText(d space.Disk) phrase {
	return say("space_free", "free", webpage.Size(d.Free), "size", webpage.Size(d.Size))
}

func forecastText(g seats.Gauge, now time.Time) phrase {
	switch {
	case g.IsFull():
		return say("space_full")
	case !g.Measured:
		return say("space_unmeasured")
	case g.FullAt.IsZero():
		return say("space_steady")
	}
	n, unit := health.Roughly(g.FullAt.Sub(now))
	return say("space_full_in_"+unit, "n", n)
}

// drawAsDisk shows a disk of a store by how full it is, and by what it restores. Other holders stay as they are.
func (o *operatorView) drawAsDisk(f overview.Facts) {
	if f.Places == nil {
		return
	}
	for _, d := range f.Places.Disks {
		if overview.DiskKey(d) != o.Key {
			continue
		}
		o.Holds = say("disk_needs_another")
		if (holdings.Seats{Working: len(d.Seats)}).CanBeRead() {
			o.Holds = say("disk_has_all")
		}
		if o.Missing > 0 {
			o.Holds = phrase{}
		}
		here := space.Sum(slices.DeleteFunc(slices.Clone(f.Space), func(s space.Disk) bool { return !slices.Contains(d.Folders, s.Paths[0]) }))
		if o.Level = drumBottom; here.Size > 0 {
			o.Free, o.Level = freeText(here), drumBottom-drumHeight*float64(here.Size-here.Free)/float64(here.Size)
		}
	}
}

// The measures of a drum, in the units of its viewBox.
const (
	drumBottom = 46
	drumHeight = 35
)

// spaceRowsOf words the warning for a disk or for the vault's room; nil for any other concern.
func spaceRowsOf(_ *vaultState, f overview.Facts, c overview.Concern) []concern {
	if c.Kind == health.RoomLow {
		return []concern{lowRoomRow(f.Room, !f.LacksQuorum)}
	}
	at := slices.IndexFunc(f.Space, func(d space.Disk) bool { return d.Paths[0] == c.Key })
	if at < 0 || c.Kind != health.DiskLow && c.Kind != health.DiskFilling {
		return nil
	}
	d := f.Space[at]
	row := concern{Tone: watch, Text: say("space_low", "names", d.Paths, "room", webpage.Size(d.Room())), Next: sayPlan(f.Store.MakeRoom())}
	if c.Kind == health.DiskFilling {
		row.Text = say("space_filling", "names", d.Paths, "when", forecastText(d.Gauge, f.At))
	}
	return []concern{row}
}
