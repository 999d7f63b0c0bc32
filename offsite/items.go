package offsite

import (
	"encoding/binary"
	"iter"
	"sync"

	"holdfast/internal/ident"
	"holdfast/offsite/layout"
)

// items holds those of an inventory in packed form, since a copy of 10 TB has over a million. It hands out copies, so a
// change counts once it is put back. An item without a version is not kept. It is safe for concurrent use.
type items struct {
	mu       sync.Mutex
	families map[familyKey]string // the members, one after another
}

// familyKey is what the rows of one segment and their spares have in common. A ledger file shares it with its spare.
type familyKey struct {
	kind layout.Kind
	id   ident.CID
}

func familyOf(o layout.Object) familyKey { return familyKey{o.Kind, o.ID} }

// slotOf tells the members of a family apart.
func slotOf(o layout.Object) uint64 {
	if o.Spare {
		return 2*uint64(o.Number) + 1
	}
	return 2 * uint64(o.Number)
}

func (k familyKey) object(slot uint64) layout.Object {
	return layout.Object{Kind: k.kind, ID: k.id, Number: int(slot / 2), Spare: slot%2 == 1}
}

// members yields the slot and the packed item of each.
//
// Layout: member = slot (varint) || length (varint) || item
func members(family string) iter.Seq2[uint64, string] {
	return func(yield func(uint64, string) bool) {
		for r := (unpacker{family}); r.rest != ""; {
			if !yield(r.number(), r.text()) {
				return
			}
		}
	}
}

func appendMember(p []byte, slot uint64, it *item) []byte {
	if it.Kept == nil && len(it.Others) == 0 {
		return p
	}
	var room [256]byte
	packed := it.pack(room[:0])
	return append(binary.AppendUvarint(binary.AppendUvarint(p, slot), uint64(len(packed))), packed...)
}

// find returns an object's packed item, which is empty if there is none.
func (x *items) find(o layout.Object) string {
	x.mu.Lock()
	family := x.families[familyOf(o)]
	x.mu.Unlock()
	for slot, packed := range members(family) {
		if slot == slotOf(o) {
			return packed
		}
	}
	return ""
}

// get returns nil if the object has no item.
func (x *items) get(o layout.Object) *item {
	if packed := x.find(o); packed != "" {
		return new(unpacked).read(packed)
	}
	return nil
}

// getOrNew returns an empty item if the object has none.
func (x *items) getOrNew(o layout.Object) *item { return new(unpacked).read(x.find(o)) }

// isKept is that of the object's item, and unpacks nothing.
func (x *items) isKept(o layout.Object) bool {
	packed := x.find(o)
	return packed != "" && packed[0] == flagKept
}

// hasKept is isKept, but also true for a version that is released.
func (x *items) hasKept(o layout.Object) bool {
	packed := x.find(o)
	return packed != "" && packed[0]&flagKept != 0
}

// put replaces an object's item.
func (x *items) put(o layout.Object, it *item) {
	x.mu.Lock()
	defer x.mu.Unlock()
	family := make([]byte, 0, 512)
	for slot, packed := range members(x.families[familyOf(o)]) {
		if slot != slotOf(o) {
			family = appendText(binary.AppendUvarint(family, slot), packed)
		}
	}
	x.store(familyOf(o), appendMember(family, slotOf(o), it))
}

func (x *items) remove(o layout.Object) { x.put(o, &item{}) }

// store needs the lock.
func (x *items) store(key familyKey, family []byte) {
	if len(family) == 0 {
		delete(x.families, key)
		return
	}
	if x.families == nil {
		x.families = map[familyKey]string{}
	}
	x.families[key] = string(family)
}

// eachFamily may run while items are put, also by its caller. It yields each family at most once, unless one is
// removed and comes back.
func (x *items) eachFamily(yield func(familyKey, string) bool) {
	x.mu.Lock()
	for key, family := range x.families {
		x.mu.Unlock()
		if !yield(key, family) {
			return
		}
		x.mu.Lock()
	}
	x.mu.Unlock()
}

// all yields the items in any order. Each is valid until the next one.
func (x *items) all() iter.Seq2[layout.Object, *item] {
	return func(yield func(layout.Object, *item) bool) {
		var room unpacked
		for key, family := range x.eachFamily {
			for slot, packed := range members(family) {
				if !yield(key.object(slot), room.read(packed)) {
					return
				}
			}
		}
	}
}

// changeAll lets a function change every item. That function must not use the items otherwise.
func (x *items) changeAll(change func(layout.Object, *item)) {
	x.mu.Lock()
	defer x.mu.Unlock()
	var room unpacked
	var changed []byte
	for key, family := range x.families {
		changed = changed[:0]
		for slot, packed := range members(family) {
			change(key.object(slot), room.read(packed))
			changed = appendMember(changed, slot, &room.item)
		}
		if string(changed) != family {
			x.store(key, changed)
		}
	}
}

// familyCount is about the number of segments and ledger files.
func (x *items) familyCount() int {
	x.mu.Lock()
	defer x.mu.Unlock()
	return len(x.families)
}
