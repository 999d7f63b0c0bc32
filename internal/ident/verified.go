package ident

import (
	"crypto/ed25519"
	"encoding/binary"
	"sync/atomic"
)

// claim is everything that the validity of a signature depends on.
type claim struct {
	key           PublicKey
	signature     Signature
	label         Label
	scope, object CID
}

// verified caches valid claims, in under 1 MB: the same grant, charter and certificates come with
// request after request. Claims are compared whole, so a shared slot costs time and changes no result.
var verified [1 << 12]atomic.Pointer[claim]

func (c *claim) slot() *atomic.Pointer[claim] {
	return &verified[int(binary.LittleEndian.Uint16(c.signature[:]))%len(verified)]
}

func (c claim) valid() bool {
	if known := c.slot().Load(); known != nil && *known == c {
		return true
	}
	if c.key.weak() || !ed25519.Verify(c.key[:], message(c.label, c.scope, c.object), c.signature[:]) {
		return false
	}
	c.slot().Store(new(c))
	return true
}
