package status

import (
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/placement/holdings"
)

// This file holds how the seats of one person's store count. They fail together, so they count as disks of one machine.

// Cover is the worst loss that a vault with a store survives.
type Cover string

// The covers. With the first four, the data is lost with the store's machine.
const (
	CoverNoDisk     Cover = "no_disk"
	CoverEitherDisk Cover = "either_disk"
	CoverAnyDisk    Cover = "any_disk"
	CoverTwoDisks   Cover = "two_disks"
	CoverNoMachine  Cover = "no_machine" // some other machine is needed
	CoverMachines   Cover = "machines"
)

// Places is a vault's margin in disks and machines. Every other operator counts as one machine with one disk.
type Places struct {
	Cover           Cover
	Here            bool   // the store is on this machine
	Disks           []Disk // of the store, that must have shards
	Machines        int    // that must have shards
	DisksMayFail    int    // whichever they are, counted up to 2; -1 if data is out of reach
	MachinesMayFail int    // whichever they are; -1 likewise
	NeedsMachine    bool   // data would be lost with the store's machine
	NeedsKitCopy    bool   // the only words may be on this machine; set by the caller, who knows where the kit is

	Unsure       []string // folders that count as one disk with others, because the system does not name their devices
	CopySurvives bool     // an off-site copy survives the store's machine; see CountCopies

	CopyLacksSince time.Time `json:",omitzero"` // that copy lacks what was stored since then; zero if it has everything
	CopiesUnseen   bool      `json:",omitzero"` // as in Status
	// Exposed are the disks on which data depends only because shards are missing elsewhere. With one, no margin is safe.
	Exposed []Disk `json:",omitzero"`
}

// OnlyHere says what would be lost with this machine, although the margins do not show it.
type OnlyHere struct {
	Nodes bool // every node runs on it, and no copy counts; see CountCopies
	Kit   bool // set by the caller, who knows where the kit is
}

// nodesBesideStore returns the holders that are not known to be seats on this machine.
func (st Status) nodesBesideStore() (nodes []ident.PublicKey) {
	for _, h := range st.Holders {
		isSeatHere := st.Places != nil && st.Places.Here && slices.Contains(nodesOn(st.Places.Disks...), h.Node)
		if !isSeatHere {
			nodes = append(nodes, h.Node)
		}
	}
	return nodes
}

// MayFail is Withstands, with all seats of a store counted as one operator.
func (st Status) MayFail() int {
	if st.Places == nil {
		return st.Withstands
	}
	return min(st.Withstands, st.Places.MachinesMayFail)
}

// weighPlaces returns nil unless seats of a store must have shards. The margin in operators must be known.
func (st Status) weighPlaces() *Places {
	p := &Places{Here: st.store.layout.Store != "", Unsure: st.store.unsure}
	for _, d := range st.store.disks {
		if slices.ContainsFunc(st.Holders, func(h HolderStatus) bool { return slices.Contains(d.Nodes, h.Node) }) {
			p.Disks = append(p.Disks, d)
		}
	}
	if len(p.Disks) == 0 {
		return nil
	}
	others := map[ident.PublicKey]bool{}
	for _, h := range st.Holders {
		if !slices.Contains(nodesOn(p.Disks...), h.Node) {
			others[h.Operator] = true
		}
	}
	p.Machines = 1 + len(others)
	margin := st.held.Margin(st.Withstands)
	p.DisksMayFail, p.MachinesMayFail, p.NeedsMachine = margin.Disks, margin.Machines, margin.NeedsMachine
	p.Cover = p.cover()
	exposed := st.held.Exposed(holdings.Remembered)
	p.Exposed = slices.DeleteFunc(slices.Clone(p.Disks), func(d Disk) bool { return !slices.Contains(exposed, d.Number) })
	return p
}

// exposed reports whether missing shards make some data depend on one disk.
func (st Status) exposed() bool { return st.Places != nil && len(st.Places.Exposed) > 0 }

func (p *Places) cover() Cover {
	switch {
	case p.MachinesMayFail > 0:
		return CoverMachines
	case !p.NeedsMachine:
		return CoverNoMachine
	case p.DisksMayFail <= 0:
		return CoverNoDisk
	case p.DisksMayFail == 2:
		return CoverTwoDisks
	case len(p.Disks) == 2 && p.Machines == 1:
		return CoverEitherDisk
	}
	return CoverAnyDisk
}
