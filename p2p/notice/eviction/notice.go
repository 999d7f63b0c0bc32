package eviction

import "time"

// Notice is a node's unproved word about one vault. It only warns: no shard leaves any node because of it.
// The zero value says that the node keeps the vault.
type Notice struct {
	Ends    int64 `cbor:"ends" json:"ends"`                           // ms; when the operator can confirm, or has confirmed
	Evicted bool  `cbor:"evicted,omitempty" json:"evicted,omitempty"` // the node serves none of the vault's shards
}

// Given reports whether the node has given notice, or has evicted the vault.
func (n Notice) Given() bool { return n.Ends > 0 }

// latest keeps a foreign date printable: it is the last second of the year 9999.
const latest = 253402300799000

// End returns Ends as a time.
func (n Notice) End() time.Time { return time.UnixMilli(min(n.Ends, latest)) }
