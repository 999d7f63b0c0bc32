package releasecmd

import (
	"holdfast/cmd/holdfast/snaps"
	"holdfast/snapshot/retention"
	"holdfast/vault/catalog"
	"holdfast/vault/deletion/forget"
)

// resticGroup is printed by forget --compat restic, in one array with an element for each source.
type resticGroup struct {
	Device  string          `json:"device"` // the name of the source's device
	Host    string          `json:"host"`   // the source's host name
	Paths   []string        `json:"paths"`  // that the source backs up
	Tags    []string        `json:"tags"`
	Keep    []snaps.Element `json:"keep"`    // snapshot messages
	Reasons []resticReason  `json:"reasons"` // one for each that is kept
	Remove  []snaps.Element `json:"remove"`  // snapshot messages
}

type resticReason struct {
	Snapshot snaps.Element `json:"snapshot"` // that is kept
	Matches  []string      `json:"matches"`  // why it is kept
}

// resticChoice is a choice as restic's one JSON document. Named snapshots are one group.
func resticChoice(c forget.Choice) []resticGroup {
	out := []resticGroup{}
	for _, g := range c.Groups {
		out = append(out, resticForgetGroup(c, g, nil))
	}
	if len(c.Groups) == 0 && len(c.Leave) > 0 {
		out = append(out, resticForgetGroup(c, retention.Group{}, c.Leave))
	}
	return out
}

// resticForgetGroup lists as kept also what is not requested yet, or not again.
func resticForgetGroup(c forget.Choice, g retention.Group, named []catalog.Snapshot) resticGroup {
	var kept, removed []snaps.Element
	var reasons []resticReason
	for _, snap := range named {
		removed = append(removed, snaps.ElementOf(snap))
	}
	for _, d := range g.Decisions {
		snap, why := c.Judged[d.ID], d.Reasons
		if w, later := c.AllWaits[snap.Link.CID]; later {
			why = []string{waitText(w)}
		}
		if id := snap.Link.CID; !d.Stays() && c.Refused[id].Defined() && !c.Asked[id].Defined() {
			why = []string{"its deletion was vetoed or undone"}
		}
		fields := snaps.ElementOf(snap)
		if len(why) == 0 {
			removed = append(removed, fields)
			continue
		}
		kept, reasons = append(kept, fields), append(reasons, resticReason{fields, why})
	}
	return resticGroup{Device: g.Device, Host: g.Host, Paths: g.Paths, Tags: g.Tags, Keep: kept, Reasons: reasons, Remove: removed}
}
