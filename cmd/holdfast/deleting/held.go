package deleting

import (
	"holdfast/cmd/holdfast/cli"
	"holdfast/vault/devices"
)

// Unfinished is a backup that a device began and never finished.
type Unfinished struct {
	Device  string    `json:"device"`         // its key
	Name    string    `json:"name"`           // of the device
	Revoked bool      `json:"revoked"`        // the device is revoked
	Entry   string    `json:"entry"`          // the ID of the unfinished entry
	Members int       `json:"members"`        // that have voted for it
	Since   *cli.Time `json:"since,omitzero"` // the time of that entry, on the device's clock
}

// UnfinishedOf returns unfinished backups in their JSON form; never nil.
func UnfinishedOf(list []devices.Unfinished) []Unfinished {
	out := []Unfinished{}
	for _, u := range list {
		out = append(out, Unfinished{Device: u.Device.String(), Name: u.Name, Revoked: u.Revoked, Entry: u.Entry.Hex(), Members: u.Members, Since: cli.TimeIfSet(u.Since)})
	}
	return out
}
