package node

import (
	"fmt"

	"holdfast/internal/webpage"
)

// largestUserClause ends a warning about space with the participant that uses the most. It may be empty.
func largestUserClause(s Status) string {
	if s.largest.Bytes == 0 {
		return ""
	}
	return fmt.Sprintf("; %s uses the most of this node, %s", s.largest.Label, webpage.Size(s.largest.Bytes))
}

// ofKeptRoom warns that a participant's backups are about to stop at the kept room, which is before any volume is
// low. Once all volumes are, their own warnings name that participant.
func ofKeptRoom(s Status) []Alert {
	user, low := s.largest, s.Capacity/spaceLow
	if user.Bytes == 0 || user.Left >= low || s.Free < low {
		return nil
	}
	return []Alert{{
		Severity: Warning, Category: "space", about: "kept room",
		Text: fmt.Sprintf("%s uses the most of this node, %s, and may add only %s more; the rest is kept for participants that use less",
			user.Label, webpage.Size(user.Bytes), webpage.Size(user.Left)),
		Hint: "ask " + user.Label + " to delete old snapshots, or add a disk: holdfast node volume add DIR --size SIZE",
	}}
}
