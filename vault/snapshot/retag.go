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
}

func (r Retag) invalid() bool {
	return r.Of == "" || len(r.Of) > maxText || !ValidTags(r.Add) || !ValidTags(r.Remove)
}

// Size returns an upper bound of its encoded length.
func (r Retag) Size() int {
	n := len(r.Of) + 80
	for _, tag := range slices.Concat(r.Add, r.Remove) {
		n += len(tag) + 3
	}
	return n
}

// ValidTags reports whether one snapshot can have these tags.
func ValidTags(tags []string) bool {
	return len(tags) <= maxTags && !slices.ContainsFunc(tags, func(t string) bool { return t == "" || len(t) > maxText })
}
