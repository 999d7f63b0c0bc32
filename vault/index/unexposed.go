package index

import (
	"encoding/binary"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// keyUnexposed is in tableState, with a lane.
const keyUnexposed = "unexposed/"

// SetUnexposed notes the heights of a lane that are known to have no object which routine expiry could take.
func (x *Index) SetUnexposed(lane ident.PublicKey, heights ledger.Spans) error {
	var p []byte
	for _, s := range heights {
		p = binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(p, uint64(s.First)), uint64(s.Count))
	}
	write := func(t tx) error { return put(t, tableState, keyUnexposed+string(lane[:]), p) }
	if err := again(func() error { return x.update(write) }); err != nil {
		return fmt.Errorf("note which snapshots are no objects: %w", err)
	}
	return nil
}

// Unexposed returns what SetUnexposed has noted, or nothing if that cannot be read.
func (x *Index) Unexposed(lane ident.PublicKey) (heights ledger.Spans) {
	_ = x.view(func(t tx) { // the snapshots are then opened again
		p, _ := get(t, tableState, keyUnexposed+string(lane[:]))
		for s := range slices.Chunk(p[:len(p)-len(p)%spanSize], spanSize) {
			heights = append(heights, ledger.Span{First: int64(binary.LittleEndian.Uint64(s)), Count: int64(binary.LittleEndian.Uint64(s[8:]))})
		}
	})
	return heights
}
