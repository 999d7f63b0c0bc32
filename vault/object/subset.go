package object

import (
	"math/rand/v2"

	"holdfast/internal/ident"
)

// Subset is a random seed that chooses k of each segment's n shards, differently for each segment.
// A reader asks the holders of the others only when a chosen one fails or is late.
type Subset [ident.HashSize]byte

// chooses reports whether a row is one of the k.
func (s *Subset) chooses(t *target, row int) bool {
	seed := ident.SumRaw(append(s[:], t.segment.Bytes()...)).Hash()
	return rand.New(rand.NewChaCha8(seed)).Perm(t.n())[row] < t.k()
}

// avoids reports whether a row is to be asked for last.
func (r *Reader) avoids(t *target, row int) bool {
	isLeftOut := r.cfg.Subset != nil && !r.cfg.Subset.chooses(t, row)
	return isLeftOut || r.cfg.Stragglers.Avoids(t.node(row)) || r.health.suspect(t.node(row))
}
