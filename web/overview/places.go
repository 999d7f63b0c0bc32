package overview

import (
	"fmt"
	"slices"

	"holdfast/ledger/custody"
	"holdfast/vault/status"
)

// partyOf returns the key and the name under which a holder is shown. The seats of a store are shown as their disks.
func partyOf(h status.HolderStatus, p *status.Places) (key, name string) {
	if p != nil {
		for _, d := range p.Disks {
			if slices.Contains(d.Nodes, h.Node) {
				return fmt.Sprint("disk=", d.Number), d.Name()
			}
		}
	}
	return h.Operator.String(), h.Name
}

// partyWith reads such a key.
func partyWith(key string) status.Party {
	if disk, err := status.ParseParty(key); err == nil {
		return disk
	}
	return status.Party{Kind: custody.Operator, Name: key}
}
