package index

import (
	"encoding/binary"
	"fmt"
	"slices"

	"holdfast/internal/ident"
)

// Listed is how far the snapshots of a lane were looked through for objects.
type Listed struct {
	Height int64
	Entry  ident.CID // at that height
	Keys   int       // that the machine could open snapshots with
}

const (
	// keyListed is in tableState, with a lane. What older programs keep under "listed/" does not
	// count: they pass over snapshots in the trash.
	keyListed  = "listed2/"
	listedSize = 8 + ident.CIDSize + 8
)

// objectKey hides which object it is: whoever knows a plaintext could ask the cache for it.
func objectKey(t tx, object ident.CID) string {
	return string(t.tags().sum(nil, tableObjects, string(object.Bytes()), nil))
}

// AddObjects notes which entries hold which objects, and how far a lane was looked through.
func (x *Index) AddObjects(lane ident.PublicKey, at Listed, held map[ident.CID][]ident.CID) error {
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
		return put(t, tableState, keyListed+string(lane[:]), binary.LittleEndian.AppendUint64(p, uint64(at.Keys)))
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
	err = x.view(func(t tx) {
		p, ok := get(t, tableState, keyListed+string(lane[:]))
		if !ok || len(p) != listedSize {
			return
		}
		entry, err := ident.CIDFromBytes(p[8 : 8+ident.CIDSize])
		if err == nil {
			l = Listed{int64(binary.LittleEndian.Uint64(p)), entry, int(binary.LittleEndian.Uint64(p[listedSize-8:]))}
		}
	})
	if err != nil {
		return Listed{}, fmt.Errorf("read the progress of the object list: %w", err)
	}
	return l, nil
}
