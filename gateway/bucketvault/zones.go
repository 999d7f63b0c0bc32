package bucketvault

import (
	"holdfast/bucket/tablestore"
	"holdfast/p2p"
)

var _ tablestore.Zoned = (*Vault)(nil)

// noteZones prefers certificates to the charter, which does not follow a seat to another disk. The lock is held.
func (v *Vault) noteZones(up []p2p.Node) {
	for _, m := range v.session.Replica.Charter().Members {
		v.zones.LoadOrStore(m.Node, m.Zone)
	}
	for _, n := range up {
		v.zones.Store(n.Certificate.Node, n.Certificate.Zone)
	}
}

// Zone implements tablestore.Zoned.
func (v *Vault) Zone(seat tablestore.Seat) string {
	known, _ := v.zones.Load(seat.Node)
	zone, _ := known.(string)
	return zone
}
