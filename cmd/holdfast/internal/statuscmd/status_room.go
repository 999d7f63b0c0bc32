package statuscmd

import (
	"holdfast/internal/alarm/health"
	"holdfast/internal/format/prose"
	"holdfast/vault/status"
)

type roomState struct {
	Bytes     int64    `json:"bytes"`        // that this device can add with full redundancy; after compression, before redundancy
	LimitedBy []string `json:"limited_by"`   // the operators at which more space would help
	Quota     bool     `json:"device_quota"` // this device's quota is the limit there
	Low       bool     `json:"low"`          // no more than a tenth is left
}

func roomStateOf(c status.Capacity) *roomState {
	if !c.Known {
		return nil
	}
	return &roomState{Bytes: c.Bytes, LimitedBy: prose.ListOf(c.LimitedBy), Quota: c.Quota, Low: c.Low()}
}

// roomSummary is empty if there is no figure to show, or if an alarm has it.
func (v statusView) roomSummary() string {
	if !v.ShowsRoom() || health.Has(v.concerns, health.RoomLow) {
		return ""
	}
	return health.RoomText(v.Status.Capacity)
}
