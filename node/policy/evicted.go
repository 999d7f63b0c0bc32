package policy

import (
	"fmt"

	"holdfast/internal/ident"
	"holdfast/p2p/notice/eviction"
	"holdfast/p2p/shardrpc"
)

// Eviction returns the notice that the operator has given for a vault.
func (o *Policy) Eviction(vault ident.CID) eviction.Notice {
	if o == nil || o.Evictions == nil {
		return eviction.Notice{}
	}
	return o.Evictions(vault)
}

// Evicted reports whether the operator has given a vault up.
func (o *Policy) Evicted(vault ident.CID) bool { return o.Eviction(vault).Evicted }

// CheckNotEvicted returns shardrpc.ErrForbidden for a vault that the operator has given up.
//
// SPEC: After the confirmation the node takes no shard or log of the vault, and signs no receipt for it.
func (o *Policy) CheckNotEvicted(vault ident.CID) error {
	if o.Evicted(vault) {
		return fmt.Errorf("%w: the operator has evicted this vault from the node", shardrpc.ErrForbidden)
	}
	return nil
}
