package web

import (
	"holdfast/internal/webpage"
	"holdfast/vault/status"
)

// roomText is zero if there is no figure.
func roomText(c status.Capacity) phrase {
	switch {
	case !c.Known:
		return phrase{}
	case c.Quota:
		return say("room_in_quota", "room", webpage.Size(c.Bytes))
	}
	return say("room_at_operators", "room", webpage.Size(c.Bytes), "names", c.LimitedBy)
}

func lowRoomRow(c status.Capacity, canDelete bool) concern {
	row := concern{Tone: watch, Text: say("room_low", "left", roomText(c)), Next: say("room_ask_operators", "names", c.LimitedBy)}
	if c.Quota {
		row.Next = say("room_ask_owner")
	}
	if c.Kept && canDelete {
		row.Next = say("room_kept", "names", c.LimitedBy)
	}
	return row
}
