package catchup

import (
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p"
)

// This file holds when a silent member is worth asking before the next run. Only its heads show that it votes again,
// and a member without shards gets no audit that could end the margin's alert in their place.
//
// SPEC: A member catches up in a vault within seconds when another member greets that was silent in the last run.

// noteMissed remembers that a member has not answered a question that was asked at a time.
func (u *Puller) noteMissed(vault ident.CID, node ident.PublicKey, asked time.Time) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.missed[vault] == nil {
		u.missed[vault] = map[ident.PublicKey]time.Time{}
	}
	u.missed[vault][node] = asked
}

// Rejoined returns the vaults in which one of these nodes has greeted since it failed to answer. It reports each
// failure once. The caller limits how often it hurries a vault, because a node can greet and stay silent without end.
func (u *Puller) Rejoined(nodes []p2p.Node) (vaults []ident.CID) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.missed) == 0 {
		return nil
	}
	greeted := make(map[ident.PublicKey]time.Time, len(nodes))
	for _, n := range nodes {
		greeted[n.Certificate.Node] = n.Seen
	}
	for vault, members := range u.missed {
		for node, asked := range members {
			if greeted[node].After(asked) {
				delete(u.missed, vault) // the next run notes those that are still silent
				vaults = append(vaults, vault)
				break
			}
		}
	}
	return vaults
}
