package upkeep

import (
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/store/seats"
)

// This file holds why repair does not wait in a store of one's own. The waits spare lines and strangers' disks, and a
// store has neither.
//
// SPEC: A store fills its gaps within about a minute of having the disk and the room for them.

// returnedRoom is by how much a seat's space must grow to be worth another try. It is more than one shard.
const returnedRoom = 16 << 20

// isOwnStore reports whether this node and all members of a vault are seats of one store.
func (w *Steward) isOwnStore(charter ledger.Charter) bool {
	zones := []string{w.Keys.Cert.Zone}
	for _, m := range charter.Members {
		zones = append(zones, m.Zone)
	}
	return seats.InOneStore(zones)
}

// endPausesWithRoom lets a seat that has refused a shard be tried again once its disk has room.
func (w *Steward) endPausesWithRoom(vault ident.CID, nodes []p2p.Node) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, n := range nodes {
		at := target{vault, n.Certificate.Node}
		least, known := w.leastSpace[at]
		hasGrown := known && n.Space-least >= returnedRoom
		if hasGrown {
			delete(w.targetBackoff, at)
			delete(w.operatorPause, operatorIn{vault, n.Certificate.Operator})
		}
		if hasGrown || !known || n.Space < least {
			w.leastSpace[at] = n.Space
		}
	}
}
