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
	c, last := critical(AllDeleted, "", notSafe+"every snapshot was deleted", "").With(afresh...), f.Status.Deleted[0]
	switch {
	case !f.Status.InTrash():
		c.Subject += ", and none can be brought back: " + WhoDeleted(f.Status.Deleted)
	case last.Unknown:
		c.Subject += "; too few " + f.either("operators", "disks") + " answered to say whether they can be brought back"
		c.Next = "holdfast trash list"
	default:
		c.Next = fmt.Sprintf("until %s this brings back %s: holdfast trash undo %.8s",
			typed.FormatTime(last.Until), prose.Plural(last.Snapshots, "snapshot"), last.Request.Hex())
		c.Next += prose.Mark(len(f.Status.Deleted) > 1, "; for the others: holdfast trash list")
	}
	return c
}

// WhoDeleted says when and by which request the last snapshots were deleted.
func WhoDeleted(all []requests.Deletion) string {
	last := all[0]
	text := fmt.Sprintf("%s by request %.8s", prose.Plural(last.Snapshots, "snapshot"), last.Request.Hex())
	if !last.At.IsZero() {
		text += " at " + typed.FormatTime(last.At)
	}
	if len(all) > 1 {
		text += ", others earlier; holdfast release list shows them all"
	}
	return text
}
