package vaulttext

import (
	"holdfast/cmd/holdfast/cli"
	"holdfast/ledger"
	"holdfast/vault/devices"
)

// GrantFields is embedded in each message about a device.
type GrantFields struct {
	Name   string        `json:"name"`   // of the device
	Device string        `json:"device"` // its key
	Rights ledger.Rights `json:"rights"` // append, read, gateway or full
}

func GrantFieldsOf(g ledger.Grant) GrantFields {
	return GrantFields{Name: g.Name, Device: g.Device.String(), Rights: g.Rights}
}

type GrantLimits struct {
	Quota   int64     `json:"quota_per_node"`   // in bytes; 0 for no limit
	Expires *cli.Time `json:"expires,omitzero"` // when its rights end
}

func GrantLimitsOf(g ledger.Grant) GrantLimits {
	l := GrantLimits{Quota: g.Quota}
	if g.Expires != 0 {
		l.Expires = new(cli.Time(ledger.Time(g.Expires)))
	}
	return l
}

// deviceMessage is printed by vault device list for each device, and by status for each one that can only append.
type deviceMessage struct {
	GrantFields
	GrantLimits
	Revoked   bool     `json:"revoked"`       // the device is revoked
	Entries   int64    `json:"entries"`       // that it has added to the ledger
	Last      cli.Time `json:"last,omitzero"` // of its newest entry
	Used      int64    `json:"used"`          // bytes on all nodes
	Nodes     int      `json:"nodes"`         // that were asked for its use of space
	Silent    int      `json:"silent"`        // nodes that did not answer
	MayAdd    int64    `json:"may_add"`       // the most bytes that it could still store
	Unbounded bool     `json:"unbounded"`     // it has no quota
}

func (deviceMessage) MessageType() string { return "device" }

func DeviceMessageOf(u devices.DeviceUse) deviceMessage {
	return deviceMessage{
		GrantFields: GrantFieldsOf(u.Grant), GrantLimits: GrantLimitsOf(u.Grant), Revoked: u.Revoked, Entries: u.Entries, Last: cli.Time(u.Last),
		Used: u.Used, Nodes: u.Nodes, Silent: u.Silent, MayAdd: u.Bound, Unbounded: u.Unbounded,
	}
}
