package buckettree

import (
	"encoding/binary"
	"fmt"
	"hash/maphash"
	"slices"

	"holdfast/bucket/table"
	"holdfast/seal"
	"holdfast/snapshot"
)

const (
	offsetBits = 40
	offsetMask = 1<<offsetBits - 1
	placeSize  = 32 + 4 + 8 + 4*4 + 1
)

// places says where the table has a chunk, which a tree names only by its ID. The places are on the spool, and each
// takes 8 bytes of memory: the top of a hash of its ID, then its offset.
type places struct {
	spool *spool
	seed  maphash.Seed
	index []uint64
}

func (p *places) hash(id seal.ChunkID) uint64 { return maphash.Bytes(p.seed, id[:]) &^ offsetMask }

func (p *places) add(c table.Chunk) error {
	le := binary.LittleEndian
	raw := le.AppendUint64(append(make([]byte, 0, placeSize), c.ID[:]...), c.Log)
	for _, n := range []uint32{c.Size, c.Record, c.Sealed, c.Offset, c.Stored} {
		raw = le.AppendUint32(raw, n)
	}
	at, err := p.spool.add(append(raw, byte(c.Coding)))
	p.index = append(p.index, p.hash(c.ID)|uint64(at))
	return err
}

func (p *places) sort() { slices.Sort(p.index) }

// find returns at least one place of a chunk, and at most so many, each in another log.
func (p *places) find(id seal.ChunkID, most int) (found []table.Chunk, err error) {
	hash := p.hash(id)
	first, _ := slices.BinarySearch(p.index, hash)
	for _, at := range p.index[first:] {
		if at&^offsetMask != hash || len(found) == most {
			break
		}
		c, err := p.read(int64(at & offsetMask))
		if err != nil {
			return nil, err
		}
		if c.ID == id && !slices.ContainsFunc(found, func(o table.Chunk) bool { return o.Log == c.Log }) {
			found = append(found, c)
		}
	}
	if found == nil {
		return nil, fmt.Errorf("%w: no object has chunk %s", snapshot.ErrContent, id)
	}
	return found, nil
}

func (p *places) read(at int64) (c table.Chunk, err error) {
	var raw [placeSize]byte
	if _, err := p.spool.ReadAt(raw[:], at); err != nil {
		return c, fmt.Errorf("read the temporary list of the objects: %w", err)
	}
	c.ID, c.Log, c.Coding = seal.ChunkID(raw[:32]), binary.LittleEndian.Uint64(raw[32:]), seal.Coding(raw[placeSize-1])
	for i, n := range []*uint32{&c.Size, &c.Record, &c.Sealed, &c.Offset, &c.Stored} {
		*n = binary.LittleEndian.Uint32(raw[40+4*i:])
	}
	return c, nil
}
