package member

import (
	"sync"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// maxCertificates bounds how many certificates are remembered, of half a KiB each.
const maxCertificates = 4096

// certificates remembers node certificates whose signatures have been verified: of
// exactly these bytes, so that a signature is verified once.
type certificates struct {
	mu sync.Mutex
	m  map[signedName]ledger.NodeCertificate
}

type signedName struct {
	object    ident.CID
	signature ident.Signature
}

func (c *certificates) verify(s ident.Signed) (ledger.NodeCertificate, error) {
	name := signedName{s.CID(), s.Signature}
	c.mu.Lock()
	known, ok := c.m[name]
	c.mu.Unlock()
	if ok {
		return known, nil
	}
	n, err := ledger.VerifyNodeCertificate(s)
	if err != nil {
		return n, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.m == nil || len(c.m) >= maxCertificates {
		c.m = map[signedName]ledger.NodeCertificate{}
	}
	c.m[name] = n
	return n, nil
}

// maxGrants bounds how many grants are remembered.
const maxGrants = 4096

// grants remembers grants whose signatures have been verified, likewise: a holder looks at
// the newest one of a device whenever that asks for anything.
type grants struct {
	mu sync.Mutex
	m  map[ident.CID]ledger.Grant // by the hash of their bytes in the index
}

func (c *grants) verify(stored []byte, ch ledger.Charter) (ledger.Grant, error) {
	name := ident.SumRaw(stored)
	c.mu.Lock()
	known, ok := c.m[name]
	c.mu.Unlock()
	if ok && known.Vault == ch.ID() {
		return known, nil
	}
	var s ident.Signed
	if err := wire.Decode(stored, &s); err != nil {
		return ledger.Grant{}, err
	}
	g, err := ledger.VerifyGrant(s, ch.Owner, ch.ID())
	if err != nil {
		return g, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.m == nil || len(c.m) >= maxGrants {
		c.m = map[ident.CID]ledger.Grant{}
	}
	c.m[name] = g
	return g, nil
}
