package order

import (
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
)

const label ident.Label = "store-order"

const (
	version = 1

	// MaxRequests is how many requests one order names.
	MaxRequests = 4096
	fileLimit   = 1 << 20
)

// Order names what is not to wait in one vault.
type Order struct {
	V        int64           `cbor:"v"`
	Vault    ident.CID       `cbor:"vault"`
	Owner    ident.PublicKey `cbor:"owner"`
	Requests []ident.CID     `cbor:"requests,omitempty"`
	// Leftovers gives up the shards that no entry has named by the end of this charter.
	Leftovers ident.CID `cbor:"leftovers,omitzero"`
}

// Sign returns the file of an order, whose Owner is filled in.
func Sign(owner ident.PrivateKey, o Order) ([]byte, error) {
	o.V, o.Owner = version, owner.Public()
	if err := o.check(); err != nil {
		return nil, err
	}
	object, err := wire.Encode(o)
	if err != nil {
		return nil, err
	}
	return wire.Encode(owner.Sign(label, o.Vault, object))
}

// verify reads a file, and checks its signature by the key inside. Whether that is the vault's owner is for Book to say.
func verify(file []byte) (o Order, err error) {
	var signed ident.Signed
	if err := wire.Decode(file, &signed); err != nil {
		return Order{}, err
	}
	if err := wire.DecodeVersion(signed.Object, version, &o); err != nil {
		return Order{}, err
	}
	if err := errors.Join(o.check(), signed.Verify(o.Owner, label, o.Vault)); err != nil {
		return Order{}, err
	}
	return o, nil
}

func (o Order) check() error {
	if o.Vault.IsZero() || len(o.Requests) > MaxRequests {
		return fmt.Errorf("an order needs a vault, and names at most %d requests", MaxRequests)
	}
	return nil
}
