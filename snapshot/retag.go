package snapshot

import (
	"slices"

	"holdfast/internal/ident"
)

// Retag changes the tags of one snapshot and of those that are carried from it.
type Retag struct {
	Of     string          `cbor:"of"`   // the ID of the snapshot's original
	Lane   ident.PublicKey `cbor:"lane"` // that has the snapshot
	Add    []string        `cbor:"add,omitempty"`
	Remove []string        `cbor:"remove,omitempty"`

	// Via keeps apart what Lane has carried for different devices, like Carried.Via. Empty concerns them all.
	Via string `cbor:"via,omitempty"`
}

func (r Retag) invalid() bool {
	return r.Of == "" || len(r.Of) > maxText || len(r.Via) > maxText || !ValidTags(r.Add) || !ValidTags(r.Remove)
}

// Size returns an upper bound of its encoded length.
func (r Retag) Size() int {
	n := len(r.Of) + len(r.Via) + 88
	for _, tag := range slices.Concat(r.Add, r.Remove) {
		n += len(tag) + 3
	}
	return n
}

// ValidTags reports whether one snapshot can have these tags.
func ValidTags(tags []string) bool {
	return len(tags) <= maxTags && !slices.ContainsFunc(tags, func(t string) bool { return t == "" || len(t) > maxText })
}
