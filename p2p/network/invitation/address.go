package invitation

import (
	"fmt"

	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/ident"
	"holdfast/p2p"
)

// AddressLine returns the line that says where a node is. It holds no secret. The addresses have no /p2p/ of that node.
func AddressLine(node ident.PublicKey, addrs []string) (string, error) {
	var fields [][]byte
	for _, addr := range addrs {
		a, err := ma.NewMultiaddr(addr)
		if err != nil {
			return "", fmt.Errorf("write address: %w", err)
		}
		fields = append(fields, a.Bytes())
	}
	p, err := appendFields(node[:], fields)
	if err != nil {
		return "", err
	}
	e := Envelope{Address, p}
	if _, err := e.Address(); err != nil {
		return "", fmt.Errorf("write address: it needs a key and 1 to %d addresses", MaxAddrs)
	}
	return e.Line()
}

// Address returns the complete addresses in a line of AddressLine.
func (e Envelope) Address() (addrs []string, err error) {
	if e.Kind != Address {
		return nil, KindError{e.Kind}
	}
	if len(e.Contents) <= keySize {
		return nil, ErrMistyped
	}
	node := ident.PublicKey(e.Contents[:keySize])
	fields, ok := split(e.Contents[keySize:])
	if !ok || !isKey(node) || len(fields) > MaxAddrs {
		return nil, ErrMistyped
	}
	for _, f := range fields {
		// A later program may know more protocols.
		if a, err := ma.NewMultiaddrBytes(f); err == nil && p2p.CheckAddress(p2p.JoinAddr(a.String(), node)) == nil {
			addrs = append(addrs, p2p.JoinAddr(a.String(), node))
		}
	}
	if len(addrs) == 0 {
		return nil, ErrVersion
	}
	return addrs, nil
}
