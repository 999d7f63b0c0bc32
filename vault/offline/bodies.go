package offline

import (
	"encoding/binary"
	"slices"
	"sync"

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

// bodies knows which entry introduced a segment. It keeps only the bodies that were asked for last.
type bodies struct {
	entries []ident.CID
	of      map[segmentTag]int32 // index into entries

	mu     sync.Mutex
	recent map[ident.CID]*body
}

// body is what an entry says of its segments.
type body struct {
	segments map[ident.CID]ledger.Segment
	holders  []ident.Signed
}

const recentBodies = 16

func (b *bodies) add(entry ident.CID, segments []ledger.Segment) {
	if b.of == nil {
		b.of = map[segmentTag]int32{}
	}
	for _, s := range segments {
		b.of[tagOf(s.CID)] = int32(len(b.entries))
	}
	b.entries = append(b.entries, entry)
}

func (b *bodies) has(segment ident.CID) bool {
	_, ok := b.of[tagOf(segment)]
	return ok
}

// certifies reports whether a certified entry has introduced a segment.
func (v *Vault) certifies(segment ident.CID) bool {
	i, ok := v.bodies.of[tagOf(segment)]
	return ok && v.entries[v.bodies.entries[i]].certified
}

// mayBeMetadata reports whether a segment is an entry's metadata segment, or has no entry and the files of k shards.
// Without that condition, one disk too few would have all its data searched.
func (v *Vault) mayBeMetadata(segment ident.CID) bool {
	if i, ok := v.bodies.of[tagOf(segment)]; ok {
		return v.entries[v.bodies.entries[i]].meta == segment
	}
	l, err := v.shelf.Locate(segment)
	return err == nil && len(slices.DeleteFunc(l.Nodes, ident.PublicKey.IsZero)) >= int(l.Descriptor.K)
}

// introduced returns a segment as its entry has it, and that entry's holders; zero if there is none.
func (v *Vault) introduced(segment ident.CID) (ledger.Segment, []ident.Signed) {
	b := &v.bodies
	i, ok := b.of[tagOf(segment)]
	if !ok {
		return ledger.Segment{}, nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	id := b.entries[i]
	if b.recent[id] == nil {
		if b.recent == nil || len(b.recent) == recentBodies {
			b.recent = map[ident.CID]*body{}
		}
		b.recent[id] = v.readBody(id)
	}
	return b.recent[id].segments[segment], b.recent[id].holders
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

// descriptor is for disks.Shelf.
func (v *Vault) descriptor(segment ident.CID) []byte {
	s, _ := v.introduced(segment)
	return s.Encoded
}
