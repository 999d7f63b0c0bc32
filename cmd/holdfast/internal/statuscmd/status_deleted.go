package statuscmd

import (
	"fmt"

	"holdfast/cmd/holdfast/internal/statustext"
	"holdfast/internal/format/prose"
	"holdfast/internal/typed"
	"holdfast/vault/requests"
	"holdfast/vault/status"
)

// allDeleted says what is left to do in a vault whose snapshots were all deleted.
func allDeleted(st status.Status) string {
	text := "every snapshot was deleted"
	last := st.Deleted[0]
	if !st.InTrash() {
		text += ", and none can be brought back: " + whoDeleted(st.Deleted)
		if !st.AcceptsBackups() {
			return "not safe: " + text + "; " + statustext.RefusesBackups(st)
		}
		return "not safe: " + text + "; next: holdfast backup PATH"
	}
	if last.Unknown {
		return "not safe: " + text + "; too few members answered to say whether they can be brought back: holdfast release list"
	}
	text = fmt.Sprintf("not safe: %s; until %s this brings back %s: holdfast release undo %.8s",
		text, typed.FormatTime(last.Until), prose.Plural(last.Snapshots, "snapshot"), last.Request.Hex())
	if len(st.Deleted) > 1 {
		text += "; for the others: holdfast release list"
	}
	return text
}

// whoDeleted says when and by which request the last snapshots were deleted.
func whoDeleted(all []requests.Deletion) string {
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
