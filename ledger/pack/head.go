package pack

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"holdfast/internal/ident"
)

// Limits of a pack.
const (
	MaxFiles = 256
	MaxFile  = 64 << 10 // bytes of one file before compression
	MaxSize  = 2*maxHead + MaxFiles*maxStream

	maxDictionary = 32 << 10 // the window of zlib
	maxGrowth     = 4 << 10  // of a stream over its file
	maxStream     = MaxFile + maxGrowth
	maxHead       = rowsAt + MaxFiles*rowSize + maxDictionary + maxGrowth + trailerSize
)

// The layout of a head: magic, length, count, rows, dictionary, checksum, length.
const (
	magic       = "hfpack1\x00"
	lengthAt    = 8
	countAt     = 12
	rowsAt      = 16
	rowSize     = 1 + ident.HashSize + 4 + 4
	trailerSize = 8
)

// ErrDamaged says that a pack, or a file in it, is not as it was written.
var ErrDamaged = errors.New("the pack is damaged")

// head says what is in a pack.
type head struct {
	rows       []row
	dictionary []byte // compressed
}

// row describes one file.
type row struct {
	name   Name
	size   uint32
	stored uint32 // length of its stream
}

func (h head) length() int { return rowsAt + len(h.rows)*rowSize + len(h.dictionary) + trailerSize }

func (h head) encode() []byte {
	order := binary.LittleEndian
	p := order.AppendUint32(order.AppendUint32([]byte(magic), uint32(h.length())), uint32(len(h.rows)))
	for _, r := range h.rows {
		digest := r.name.ID.Hash()
		p = append(append(p, byte(r.name.Folder)), digest[:]...)
		p = order.AppendUint32(order.AppendUint32(p, r.size), r.stored)
	}
	p = append(p, h.dictionary...)
	return order.AppendUint32(order.AppendUint32(p, crc32.ChecksumIEEE(p)), uint32(h.length()))
}

// parseHead accepts only what encode writes.
func parseHead(p []byte) (head, error) {
	order, end := binary.LittleEndian, len(p)-trailerSize
	if end < rowsAt || string(p[:lengthAt]) != magic || order.Uint32(p[end:]) != crc32.ChecksumIEEE(p[:end]) ||
		order.Uint32(p[lengthAt:]) != uint32(len(p)) || order.Uint32(p[end+4:]) != uint32(len(p)) {
		return head{}, fmt.Errorf("%w: its head has a wrong checksum or length, or an unknown version", ErrDamaged)
	}
	count := order.Uint32(p[countAt:])
	if count > MaxFiles || rowsAt+int(count)*rowSize > end {
		return head{}, fmt.Errorf("%w: it claims %d files", ErrDamaged, count)
	}
	h := head{make([]row, count), p[rowsAt+count*rowSize : end]}
	for i := range h.rows {
		b := p[rowsAt+i*rowSize:]
		name := Name{Folder(b[0]), ident.NewCID(ident.DagCBOR, [ident.HashSize]byte(b[1:]))}
		r := row{name, order.Uint32(b[1+ident.HashSize:]), order.Uint32(b[5+ident.HashSize:])}
		if !name.Folder.valid() || r.size > MaxFile || r.stored > maxStream {
			return head{}, fmt.Errorf("%w: row %d is invalid", ErrDamaged, i)
		}
		h.rows[i] = r
	}
	return h, nil
}
