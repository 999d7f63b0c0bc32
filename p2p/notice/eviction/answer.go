package eviction

import "holdfast/internal/ident"

// MaxHeard is how many notices of other nodes one answer carries.
const MaxHeard = 256

// Answer is what one node knows of a vault's evictions.
type Answer struct {
	Own   Notice
	Heard []Heard // only members have any
}

// Heard is a notice that another node has sent to a member.
type Heard struct {
	Node     ident.PublicKey `cbor:"node"`
	Operator ident.PublicKey `cbor:"operator"`
	Notice   Notice          `cbor:"notice"`
}
