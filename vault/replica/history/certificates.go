package history

import (
	"holdfast/internal/ident"
	"holdfast/internal/syncmap"
	"holdfast/ledger"
)

// certificates are those of holders that were verified: a vault has a few nodes, which each
// of its entries names again. The zero value is empty; it is safe for concurrent use.
type certificates struct{ verified syncmap.Map } // object and signature -> ledger.NodeCertificate

func (c *certificates) verify(signed ident.Signed) (ledger.NodeCertificate, error) {
	key := string(signed.Object) + string(signed.Signature[:])
	if v, ok := c.verified.Load(key); ok {
		return v.(ledger.NodeCertificate), nil
	}
	v, err := ledger.VerifyNodeCertificate(signed)
	if err == nil {
		c.verified.Store(key, v)
	}
	return v, err
}
