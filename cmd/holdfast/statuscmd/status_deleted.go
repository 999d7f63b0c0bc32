package statuscmd

import (
	"fmt"

	"holdfast/health"
	"holdfast/internal/prose"
	"holdfast/internal/typed"
	"holdfast/vault/status"
)

// allDeleted says what is left to do in a vault whose snapshots were all deleted.
func allDeleted(st status.Status) string {
	text := "every snapshot was deleted"
	last := st.Deleted[0]
	if !st.InTrash() {
		text += ", and none can be brought back: " + health.WhoDeleted(st.Deleted)
		if !st.AcceptsBackups() {
			return "not safe: " + text + "; " + health.RefusesBackups(st)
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
