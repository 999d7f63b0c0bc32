package statuscmd

import (
	"fmt"
	"strings"
	"time"

	"holdfast/app/space"
	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/placement/holdings"
	"holdfast/vault/status"
)

// placesJSON is the margin of a vault with a store of its own. Every other operator is one machine with one disk.
type placesJSON struct {
	Cover             status.Cover `json:"cover"`                // no_disk, either_disk, any_disk, two_disks, no_machine or machines
	Text              string       `json:"text"`                 // the same in words
	Here              bool         `json:"here"`                 // the store is on this machine
	Disks             []diskJSON   `json:"disks"`                // of the store
	Machines          int          `json:"machines"`             // that hold shards
	DisksMayBeLost    int          `json:"disks_may_be_lost"`    // counted up to 2
	MachinesMayBeLost int          `json:"machines_may_be_lost"` // whichever they are, before data is lost
	NeedsMachine      bool         `json:"needs_machine"`        // data would be lost with the store's machine

	Unsure []string `json:"unsure,omitempty"` // folders that count as one disk with others, because their devices are unknown
}

type diskJSON struct {
	Number  int      `json:"number"`  // of the disk
	Folders []string `json:"folders"` // empty on another machine
	Seats   []string `json:"seats"`   // the names of the store's nodes on it
}

func placesOf(st status.Status) *placesJSON {
	p := st.Places
	if p == nil {
		return nil
	}
	return &placesJSON{
		Cover: p.Cover, Text: health.Margin(st), Here: p.Here, Machines: p.Machines, NeedsMachine: p.NeedsMachine,
		Unsure: p.Unsure, DisksMayBeLost: p.DisksMayFail, MachinesMayBeLost: st.MayFail(),
		Disks: listOf(p.Disks, func(d status.Disk) diskJSON { return diskJSON{d.Number, prose.ListOf(d.Folders), d.Seats} }),
	}
}

// placesSummary is empty for a vault without a store.
func placesSummary(p *status.Places) string {
	if p == nil {
		return ""
	}
	others := prose.Mark(p.Machines > 1, prose.Plural(p.Machines-1, "other machine")+" and ")
	return "on " + others + prose.Plural(len(p.Disks), "disk") + ": " + strings.Join(listOf(p.Disks, status.Disk.Label), ", ")
}

// printSpread says how evenly the shards lie.
func printSpread(a *cli.App, st status.Status) {
	if st.Places != nil {
		a.Printf("stored: %s\n", placesSummary(st.Places))
		return
	}
	e := st.Effective
	a.Printf("spread: %.1f effective operators, %.1f effective zones; the largest operator holds %.0f %%\n", e.Operators, e.Zones, 100*e.Largest)
	if line := alone(st); line != "" {
		a.Printf("%s\n", line)
	}
}

// againstLoss returns the advice for a vault with a store, or else the usual one.
func againstLoss(st status.Status, copies []holdings.Copy, usual string) remedy.Remedy {
	if st.Places == nil {
		return remedy.Remedy{Text: usual}
	}
	return health.HintToSurvive(copies)
}

func spaceText(d space.Disk, now time.Time) string {
	return fmt.Sprintf("%s free of %s, %s: %s", prose.FormatSize(d.Free), prose.FormatSize(d.Size), health.Forecast(d.Gauge, now), prose.Some(d.Paths))
}

// printSpace says of each disk what is free, and what takes the rest.
func printSpace(a *cli.App, v statusView) {
	if room := v.roomSummary(); room != "" {
		a.Printf("capacity: %s\n", room)
	}
	for _, d := range v.space {
		a.Printf("space: %s\n  used by %s\n", spaceText(d, v.Now), d.TakersText())
	}
}

// spaceRows is printSpace for a terminal, which sums up what takes the space.
func (v statusView) spaceRows() (rows [][2]string) {
	for _, d := range v.space {
		rows = append(rows, [2]string{"space", spaceText(d, v.Now)})
	}
	if len(rows) > 0 {
		rows = append(rows, [2]string{"used by", space.Sum(v.space).TakersText()})
	}
	return rows
}

// roomSummary is empty if there is no figure to show, or if an alarm has it.
func (v statusView) roomSummary() string {
	if !v.ShowsRoom() || health.Has(v.concerns, health.RoomLow) {
		return ""
	}
	return health.RoomText(v.Status.Capacity)
}
