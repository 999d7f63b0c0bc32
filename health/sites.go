package health

import (
	"strings"

	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/placement/sites"
)

// What makes data survive the loss of a zone.
const (
	RepairNow    remedy.Kind = "repair_now"
	SpreadAgain  remedy.Kind = "spread_again"
	AddElsewhere remedy.Kind = "add_elsewhere"
)

// SitesClause continues a verdict with what the loss of a zone would do. It is empty if zones were not judged.
func SitesClause(r sites.Report) string {
	switch exposed := r.Exposed(); {
	case len(r.Zones) == 0:
		return ""
	case len(exposed) == 0:
		return "; it survives the loss of any one site"
	case len(exposed) == len(r.Pending):
		return "; some data would not yet survive the loss of " + zoneNames(exposed)
	default:
		return "; it would not survive the loss of " + zoneNames(exposed)
	}
}

func zoneNames(names []string) string { return "site " + strings.Join(names, " or ") }

// ofSites gives the cause and the next step for the zones that the verdict names.
func (f Facts) ofSites() (all []concern.Concern) {
	add := func(zones []string, cause string, next ...remedy.Remedy) {
		if len(zones) > 0 {
			c := note(ZoneNeeded, cause+" outside "+zoneNames(zones), next...)
			c.Key = prose.Some(zones)
			if next[0].Text != "" { // it does not fit on the cause's line
				c.Brief = c.Subject
			}
			all = append(all, c)
		}
	}
	r, move := f.Status.Sites, remedy.Command{"vault", "move"}
	add(r.Needed, "too few operators are", remedy.Remedy{Kind: AddElsewhere, Text: "add some elsewhere, then store the data again", Command: move})
	// A partial drain moves only those shards for which a less loaded operator and zone are there.
	drain := remedy.Remedy{Kind: HandOver, Text: "ask an operator at " + zoneNames(r.Uneven) + " to hand over what it can", Command: remedy.Command{"node", "drain", "--down-to", "0"}}
	add(r.Uneven, "too little earlier data is", drain, remedy.Remedy{Kind: SpreadAgain, Text: "or store it again", Command: move})
	add(r.Pending, "spare data is missing", remedy.Remedy{Kind: RepairNow, Command: remedy.Command{"repair"}})
	return all
}
