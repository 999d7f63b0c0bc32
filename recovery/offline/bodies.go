package offline

import (
	"bytes"
	"encoding/binary"
	"iter"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// segmentTag is the start of a segment's digest, which keeps large sets small. Nobody can choose a
// segment that has another's tag without 2^64 trials.
type segmentTag uint64

func tagOf(segment ident.CID) segmentTag {
	h := segment.Hash()
	return segmentTag(binary.LittleEndian.Uint64(h[:]))
}

// bodies knows which entry introduced a segment, and has its descriptor. Segments are surveyed in the order of their CIDs,
// and restored in that of files, so no cache of whole bodies would serve either.
type bodies struct {
	entries     []ident.CID
	descriptors [][]byte // those of each entry, joined
	of          map[segmentTag]introduction
}

// introduction is where the descriptor of a segment is.
type introduction struct {
	entry      int32 // index into entries and descriptors
	start, end uint32
	before     int32 // how far it is before the entry's last segment
}

// body is what an entry says of its segments.
type body struct {
	segments map[ident.CID]ledger.Segment
	holders  []ident.Signed
}

func (b *bodies) add(entry ident.CID, segments []ledger.Segment) {
	if b.of == nil {
		b.of = map[segmentTag]introduction{}
	}
	var joined []byte
	for i, s := range segments {
		start, end := uint32(len(joined)), uint32(len(joined)+len(s.Encoded))
		b.of[tagOf(s.CID)] = introduction{int32(len(b.entries)), start, end, int32(len(segments) - 1 - i)}
		joined = append(joined, s.Encoded...)
	}
	b.entries, b.descriptors = append(b.entries, entry), append(b.descriptors, bytes.Clone(joined))
}

func (b *bodies) has(segment ident.CID) bool {
	_, ok := b.of[tagOf(segment)]
	return ok
}

// segments yields all that an entry introduces, in no order.
func (b *bodies) segments() iter.Seq[ident.CID] {
	return func(yield func(ident.CID) bool) {
		for _, at := range b.of {
			if !yield(ident.SumDagCBOR(b.descriptors[at.entry][at.start:at.end])) {
				return
			}
		}
	}
}

// introducer returns the entry that has introduced a segment, or nil.
func (v *Vault) introducer(segment ident.CID) *entry {
	if at, ok := v.bodies.of[tagOf(segment)]; ok {
		return v.entries[v.bodies.entries[at.entry]]
	}
	return nil
}

// certifies reports whether a certified entry has introduced a segment.
func (v *Vault) certifies(segment ident.CID) bool {
	e := v.introducer(segment)
	return e != nil && e.certified
}

// mayBeMetadata reports whether a segment is an entry's metadata segment, or has no entry and the files of k shards.
// Without that condition, one disk too few would have all its data searched.
func (v *Vault) mayBeMetadata(segment ident.CID) bool {
	if e := v.introducer(segment); e != nil {
		return e.meta == segment
	}
	l, err := v.shelf.Locate(segment)
	return err == nil && len(slices.DeleteFunc(l.Nodes, ident.PublicKey.IsZero)) >= int(l.Descriptor.K)
}

func (v *Vault) readBody(id ident.CID) *body {
	_, p := v.readEntry(id)
	parsed, _ := ledger.ParseSnapshotBody(p) // a body that can no longer be read has no segments
	segments, _ := parsed.ParseSegments()
	b := &body{map[ident.CID]ledger.Segment{}, parsed.Holders}
	for _, s := range segments {
		b.segments[s.CID] = s
	}
	return b
}

// descriptor is for disks.Shelf. It reads no disk.
func (v *Vault) descriptor(segment ident.CID) []byte {
	at, ok := v.bodies.of[tagOf(segment)]
	if !ok {
		return nil
	}
	if p := v.bodies.descriptors[at.entry][at.start:at.end:at.end]; ident.SumDagCBOR(p) == segment {
		return p
	}
	return nil
}
