package releasecmd

import (
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/vault/devices"
)

// printUnfinished says what may keep segments from being released, and what ends that.
func printUnfinished(a *cli.App, list []devices.Unfinished) {
	for _, u := range list {
		since := "at an unknown time"
		if !u.Since.IsZero() {
			since = "at " + typed.FormatTime(u.Since)
		}
		a.Printf("held back: the data of entry %.8s of device %s, which was begun %s and never finished (%d members have voted for it)\n",
			u.Entry.Hex(), u.Name, since, u.Members)
		if u.Revoked {
			a.Say("the device is revoked; a change of the rules cancels the entry: %v", remedy.Command{"vault", "change", "--renew", "--phrase-file", "FILE"})
			continue
		}
		a.Say("the next backup of that machine resolves this; if the machine is gone: %v",
			remedy.Command{"vault", "device", "revoke", prose.Short(u.Device.String()), "--phrase-file", "FILE"})
	}
}
