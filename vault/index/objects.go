package index

import (
	"encoding/binary"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Listed is how far the snapshots of a lane were looked through for objects.
type Listed struct {
	Height int64
	Entry  ident.CID // at that height
	Keys   int       // that the machine could open snapshots with
}

const (
	// keyListed is in tableState, with a lane. Older programs have keys of their own, since they
	// treat deleted snapshots otherwise.
	keyListed  = "listed3/"
	listedSize = 8 + ident.CIDSize + 8 // and spanSize for each run of heights that were passed over
	spanSize   = 8 + 8
)

// objectKey hides which object it is: whoever knows a plaintext could ask the cache for it.
func objectKey(t tx, object ident.CID) string {
	return string(t.tags().sum(nil, tableObjects, string(object.Bytes()), nil))
}

// AddObjects notes which entries hold which objects, and how far a lane was looked through.
// Passed has the heights whose entries were passed over. These replace the earlier ones.
func (x *Index) AddObjects(lane ident.PublicKey, at Listed, passed ledger.Spans, held map[ident.CID][]ident.CID) error {
	write := func(t tx) error {
		for object, entries := range held {
			key := objectKey(t, object)
			p, _ := get(t, tableObjects, key)
			p = slices.Clone(p)
			for _, e := range entries {
				if !slices.Contains(entriesIn(p), e) {
					p = append(p, e.Bytes()...)
				}
			}
			if err := put(t, tableObjects, key, p); err != nil {
				return err
			}
		}
		p := binary.LittleEndian.AppendUint64(nil, uint64(at.Height))
		p = append(p, at.Entry.Bytes()...)
		for _, n := range append([]int64{int64(at.Keys)}, passed.Pairs()...) {
			p = binary.LittleEndian.AppendUint64(p, uint64(n))
		}
		return put(t, tableState, keyListed+string(lane[:]), p)
	}
	if err := again(func() error { return x.update(write) }); err != nil {
		return fmt.Errorf("note objects: %w", err)
	}
	return nil
}

// Objects returns the entries that hold an object, of all lanes.
func (x *Index) Objects(object ident.CID) (entries []ident.CID, err error) {
	err = x.view(func(t tx) {
		p, _ := get(t, tableObjects, objectKey(t, object))
		entries = entriesIn(p)
	})
	if err != nil {
		return nil, fmt.Errorf("look up object %v: %w", object, err)
	}
	return entries, nil
}

func entriesIn(p []byte) (out []ident.CID) {
	for ; len(p) >= ident.CIDSize; p = p[ident.CIDSize:] {
		if id, err := ident.CIDFromBytes(p[:ident.CIDSize]); err == nil {
			out = append(out, id)
		}
	}
	return out
}

// Listed returns how far a lane was looked through; zero for one that was not.
func (x *Index) Listed(lane ident.PublicKey) (l Listed, err error) {
	l, _, err = x.ListedBut(lane)
	return l, err
}

// ListedBut is Listed, with the heights that were passed over.
func (x *Index) ListedBut(lane ident.PublicKey) (l Listed, passed ledger.Spans, err error) {
	err = x.view(func(t tx) {
		p, ok := get(t, tableState, keyListed+string(lane[:]))
		if !ok || len(p) < listedSize || (len(p)-listedSize)%spanSize != 0 {
			return
		}
		entry, err := ident.CIDFromBytes(p[8 : 8+ident.CIDSize])
		if err != nil {
			return
		}
		number := func(at int) int64 { return int64(binary.LittleEndian.Uint64(p[at:])) }
		l = Listed{number(0), entry, int(number(listedSize - 8))}
		for at := listedSize; at < len(p); at += spanSize {
			passed = append(passed, ledger.Span{First: number(at), Count: number(at + 8)})
		}
	})
	if err != nil {
		return Listed{}, nil, fmt.Errorf("read the progress of the object list: %w", err)
	}
	return l, passed, nil
}
