package logs

import (
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
)

// OrderLabel is the label under which the owner signs an Order. Its scope is the vault.
const OrderLabel = "takeover"

const (
	orderVersion = 1
	maxOrder     = 1 << 10 // bytes
)

// ErrOrder says that a signed object is no order of the vault's owner.
var ErrOrder = errors.New("not a valid takeover order")

// Order is the owner's word that a device takes over the vault's buckets.
type Order struct {
	V          int64           `cbor:"v"`
	Vault      ident.CID       `cbor:"vault"`
	Device     ident.PublicKey `cbor:"device"`
	Generation uint64          `cbor:"generation"` // from 2
}

func (o Order) valid() bool {
	return o.Vault.Codec() == ident.DagCBOR && !o.Device.IsZero() && o.Generation >= 2 && o.Generation <= MaxNumber
}

// SignOrder signs o as the vault's owner. It sets V.
func SignOrder(owner ident.PrivateKey, o Order) (ident.Signed, error) {
	if o.V = orderVersion; !o.valid() {
		return ident.Signed{}, fmt.Errorf("sign order: %w", ErrOrder)
	}
	p, err := wire.Encode(o)
	if err != nil {
		return ident.Signed{}, fmt.Errorf("sign order: %w", err)
	}
	return owner.Sign(OrderLabel, o.Vault, p), nil
}

// VerifyOrder returns the order that a vault's owner has signed, or ErrOrder. The caller compares its device.
func VerifyOrder(s ident.Signed, owner ident.PublicKey, vault ident.CID) (Order, error) {
	var o Order
	if len(s.Object) > maxOrder || wire.DecodeVersion(s.Object, orderVersion, &o) != nil || !o.valid() || o.Vault != vault ||
		s.Verify(owner, OrderLabel, vault) != nil {
		return Order{}, ErrOrder
	}
	return o, nil
}
