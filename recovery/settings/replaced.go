package settings

import (
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/vault/catalog"
)

// Replaced returns, by the entry of each of some newest snapshots whose machine was replaced, the newest snapshot of the
// machine that claims its place. A thief can make that claim, so it must only mark a snapshot, and never hide one.
// The snapshots come oldest first. Machines is called only if the snapshots are of several devices.
func Replaced(newest []catalog.Snapshot, machines func() []Machine) map[ident.CID]catalog.Snapshot {
	last := map[ident.PublicKey]time.Time{}
	for _, s := range newest {
		if device := DeviceOf(s); !s.When().Before(last[device]) {
			last[device] = s.When()
		}
	}
	if len(last) < 2 {
		return nil
	}
	succeeds := map[[2]ident.PublicKey]bool{}
	for _, current := range machines() {
		for _, m := range append([]Machine{current}, current.Former...) {
			for _, lost := range m.Succeeds {
				succeeds[[2]ident.PublicKey{m.Device, lost}] = true
			}
		}
	}
	replaced := map[ident.CID]catalog.Snapshot{}
	for _, older := range newest {
		lost := DeviceOf(older)
		for _, newer := range newest {
			hasGoneOn := DeviceOf(newer) != lost && newer.When().After(last[lost])
			claims := succeeds[[2]ident.PublicKey{DeviceOf(newer), lost}] || continues(newer, older)
			if hasGoneOn && claims { // the newest comes last
				replaced[older.Link.CID] = newer
			}
		}
	}
	return replaced
}

// continues reports whether a device has carried another's snapshot from an earlier vault, as after a fire, and now
// backs up the same paths under the same host name.
func continues(newer, older catalog.Snapshot) bool {
	isCarrier := older.Info.Carried != nil && older.Link.Entry.Lane == DeviceOf(newer)
	return isCarrier && newer.Info.Host == older.Info.Host && slices.Equal(newer.Names(), older.Names())
}
