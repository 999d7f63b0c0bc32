package requests

import "holdfast/internal/ident"

// Newcomer is an operator that a request would admit. The charter has only the key of one that gets no vote, and the
// owner chooses a member's name, so both names come from the network.
type Newcomer struct {
	Key       ident.PublicKey
	Name      string // a foreign text; empty if the network does not know the key
	InvitedBy string // with its fingerprint; empty for a founder, and in an open network
	Listed    bool   // Name is from a closed network's list, and not only the node's own claim
}
