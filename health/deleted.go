package health

import (
	"fmt"

	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/vault/deletion/requests"
)

// allDeleted words the verdict of a vault whose snapshots were all deleted. Afresh is the step if none can come back.
func (f Facts) allDeleted(afresh remedy.Plan) concern.Concern {
	c, last := critical(AllDeleted, "", notSafe+"every snapshot was deleted", afresh...), f.Status.Deleted[0]
	switch {
	case !f.Status.InTrash():
		c.Subject += ", and none can be brought back: " + WhoDeleted(f.Status.Deleted).String()
	case last.Unknown:
		c.Subject += "; too few " + f.either("operators", "disks") + " answered to say whether they can be brought back"
		c = c.With(remedy.Command{"trash", "list"}.Step())
	default:
		undo := remedy.Stepf("until %s this brings back %s: %v", typed.FormatTime(last.Until), prose.Plural(last.Snapshots, "snapshot"),
			remedy.Command{"trash", "undo", fmt.Sprintf("%.8s", last.Request.Hex())})
		others := remedy.Stepf("for the others: %v", remedy.Command{"trash", "list"})
		c = c.With(undo, others.OnlyIf(len(f.Status.Deleted) > 1))
	}
	return c
}

// WhoDeleted says when and by which request the last snapshots were deleted.
func WhoDeleted(all []requests.Deletion) remedy.Remedy {
	last := all[0]
	text := remedy.Stepf("%s by request %.8s", prose.Plural(last.Snapshots, "snapshot"), last.Request.Hex())
	if !last.At.IsZero() {
		text = remedy.Stepf("%v at %s", text, typed.FormatTime(last.At))
	}
	if len(all) > 1 {
		text = remedy.Stepf("%v, others earlier; %v shows them all", text, remedy.Command{"release", "list"})
	}
	return text
}
