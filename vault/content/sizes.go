package content

import (
	"cmp"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/vault/index"
	"holdfast/vault/object"
)

// SizeOf returns a chunk's length after compression, and its share of its segment's shards, as the
// index lists them. It prefers the lane's own copy, and reads no data. It is safe for concurrent use.
func (c *Stored) SizeOf(lane ident.PublicKey, kind seal.Kind, id seal.ChunkID) (stored, coded int64, err error) {
	places, err := c.relisted.places(kind, id)
	if err != nil || len(places) == 0 {
		return 0, 0, fmt.Errorf("look up chunk %v: %w", id, cmp.Or(err, c.relisted.unlisted(), object.ErrUnknownChunk))
	}
	p := places[max(0, slices.IndexFunc(places, func(p index.Place) bool { return p.Lane == lane }))]
	k, n, err := c.CodeOf(p.Segment)
	if err != nil {
		return 0, 0, err
	}
	return int64(p.Row.Stored), int64(p.Row.Stored) * int64(n) / int64(k), nil
}
