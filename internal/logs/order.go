package logs

import "holdfast/internal/ident"

// OrderLabel is the label under which the owner signs an Order. Its scope is the vault.
const OrderLabel = "takeover"

// Order is the owner's word that a device takes over the vault's buckets.
type Order struct {
	V          int64           `cbor:"v"`
	Vault      ident.CID       `cbor:"vault"`
	Device     ident.PublicKey `cbor:"device"`
	Generation uint64          `cbor:"generation"` // from 2
}
