package statuscmd

import (
	"fmt"

	"holdfast/health"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/vault/status"
)

// allDeleted says what is left to do in a vault whose snapshots were all deleted.
func allDeleted(st status.Status) remedy.Remedy {
	text := remedy.Stepf("every snapshot was deleted")
	last := st.Deleted[0]
	if !st.InTrash() {
		text = remedy.Stepf("%v, and none can be brought back: %v", text, health.WhoDeleted(st.Deleted))
		if !st.AcceptsBackups() {
			return remedy.Stepf("not safe: %v; %s", text, health.RefusesBackups(st))
		}
		return remedy.Stepf("not safe: %v; next: %v", text, remedy.Command{"backup", "PATH"})
	}
	if last.Unknown {
		return remedy.Stepf("not safe: %v; too few members answered to say whether they can be brought back: %v", text, remedy.Command{"release", "list"})
	}
	text = remedy.Stepf("not safe: %v; until %s this brings back %s: %v",
		text, typed.FormatTime(last.Until), prose.Plural(last.Snapshots, "snapshot"), remedy.Command{"trash", "undo", fmt.Sprintf("%.8s", last.Request.Hex())})
	if len(st.Deleted) > 1 {
		text = remedy.Stepf("%v; for the others: %v", text, remedy.Command{"release", "list"})
	}
	return text
}
