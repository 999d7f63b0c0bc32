package index

import (
	"encoding/binary"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// These are in tableState, with a lane.
const (
	keyNamedObjects = "named-objects/"
	keyOtherEntries = "other-entries/"
)

// Sorted has the heights of a lane whose entries are known to store objects under the source of their name, and
// those that are known not to.
type Sorted struct{ NamedObjects, Others ledger.Spans }

// SetSorted replaces what is known of a lane.
func (x *Index) SetSorted(lane ident.PublicKey, s Sorted) error {
	write := func(t tx) error {
		if err := put(t, tableState, keyNamedObjects+string(lane[:]), encodeSpans(s.NamedObjects)); err != nil {
			return err
		}
		return put(t, tableState, keyOtherEntries+string(lane[:]), encodeSpans(s.Others))
	}
	if err := again(func() error { return x.update(write) }); err != nil {
		return fmt.Errorf("note which snapshots are objects: %w", err)
	}
	return nil
}

// Sorted returns what SetSorted has noted, or nothing if that cannot be read.
func (x *Index) Sorted(lane ident.PublicKey) (s Sorted) {
	_ = x.view(func(t tx) { // the snapshots are then opened again
		objects, _ := get(t, tableState, keyNamedObjects+string(lane[:]))
		others, _ := get(t, tableState, keyOtherEntries+string(lane[:]))
		s = Sorted{decodeSpans(objects), decodeSpans(others)}
	})
	return s
}

func encodeSpans(spans ledger.Spans) (p []byte) {
	for _, s := range spans {
		p = binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(p, uint64(s.First)), uint64(s.Count))
	}
	return p
}

func decodeSpans(p []byte) (spans ledger.Spans) {
	for s := range slices.Chunk(p[:len(p)-len(p)%spanSize], spanSize) {
		spans = append(spans, ledger.Span{First: int64(binary.LittleEndian.Uint64(s)), Count: int64(binary.LittleEndian.Uint64(s[8:]))})
	}
	return spans
}
