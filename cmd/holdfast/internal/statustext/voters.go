package statustext

import (
	"fmt"

	"holdfast/vault/replica"
	"holdfast/vault/status"
)

// UntilStuck says how many more members may lose their votes.
func UntilStuck(v replica.Voters) string {
	switch left := v.MayLose(); {
	case left < 0:
		return fmt.Sprintf("no backup is possible any more: %d of %d members have their votes, and %d are needed", v.Members-len(v.Lost), v.Members, v.Quorum)
	case left == 0:
		return "if one more member loses its votes, no backup is possible"
	default:
		return fmt.Sprintf("if %d more members lose their votes, no backup is possible", left+1)
	}
}

// RefusesBackups says why nothing can be added now.
func RefusesBackups(st status.Status) string {
	v := st.Voters
	if v.Accept() && st.Room.Code != nil {
		return fmt.Sprintf("no backup is possible: %v", st.Room.Code)
	}
	if st.OnlyLimited() {
		return "members refused this device's last backup for lack of room in their ledgers"
	}
	if v.Accept() {
		return fmt.Sprintf("no backup is possible now: %d of a segment's shards would find a node with room, and %d are needed", st.Room.Shards, st.Room.Needed)
	}
	return fmt.Sprintf("no backup is possible now: %d of %d members vote, and %d are needed", v.Able, v.Members, v.Quorum)
}
