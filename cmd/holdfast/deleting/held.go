package deleting

import (
	"holdfast/cmd/holdfast/cli"
	"holdfast/vault/devices"
)

// Unfinished is a backup that a device began and never finished.
type Unfinished struct {
	Device  string    `json:"device"`
	Name    string    `json:"name"`
	Revoked bool      `json:"revoked"`
	Entry   string    `json:"entry"`
	Members int       `json:"members"` // that have voted for it
	Since   *cli.Time `json:"since,omitzero"`
}

// UnfinishedOf returns unfinished backups in their JSON form; never nil.
func UnfinishedOf(list []devices.Unfinished) []Unfinished {
	out := []Unfinished{}
	for _, u := range list {
		out = append(out, Unfinished{Device: u.Device.String(), Name: u.Name, Revoked: u.Revoked, Entry: u.Entry.Hex(), Members: u.Members, Since: cli.TimeIfSet(u.Since)})
	}
	return out
}
