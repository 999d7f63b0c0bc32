package journal

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/zeebo/blake3"

	"holdfast/erasure"
	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/store/logs"
)

const (
	recordMagic = "hfrec1\x00\x00"
	recordLabel = "log-record"

	headerFixed   = 68 // bytes before the row hashes
	rowHashSize   = 16
	signatureSize = len(ident.Signature{})
	maxHeader     = int64(headerFixed + erasure.MaxShards*rowHashSize + signatureSize)

	parallelFrom = 256 << 10 // bytes of a row

	// MaxSealed limits a record's sealed section, so that each row fits into one append.
	MaxSealed = 15 << 20
)

// ErrHeader says that bytes do not begin with a record's header.
var ErrHeader = errors.New("not the header of a record")

// Position is a point between two records. Prev alone identifies it: the end of one log is also the start of the next.
type Position struct {
	Log    uint64   `cbor:"log"`
	Offset uint32   `cbor:"offset"` // in each row
	Prev   [32]byte `cbor:"prev"`   // BLAKE3 of the header before; zeros before the first record
}

// Same reports whether the same record comes before both positions.
func (p Position) Same(q Position) bool { return p.Prev == q.Prev }

// NextLog returns the same point as the start of a log.
func (p Position) NextLog() Position {
	if p.Offset == 0 {
		return p
	}
	return Position{Log: p.Log + 1, Prev: p.Prev}
}

// Header stands before each row of a record, and is the same in all of them.
type Header struct {
	Code   erasure.Code
	Sealed uint32 // length of the sealed section
	Epoch  uint64
	At     Position
	raw    []byte
}

func headerSize(code erasure.Code) int64 {
	return int64(headerFixed + code.N*rowHashSize + signatureSize)
}

// recordSize is what a record adds to each row of a log.
func recordSize(code erasure.Code, sealed uint32) int64 {
	return headerSize(code) + code.RowSize(int64(sealed))
}

// ParseHeader reads the header that p begins with, and refers to p. It does not verify the signature.
func ParseHeader(p []byte) (Header, error) {
	if len(p) < headerFixed || string(p[:8]) != recordMagic || p[10] != 0 || p[11] != 0 {
		return Header{}, ErrHeader
	}
	le := binary.LittleEndian
	h := Header{
		Code: erasure.Code{K: int(p[8]), N: int(p[9])}, Sealed: le.Uint32(p[12:]), Epoch: le.Uint64(p[16:]),
		At: Position{Log: le.Uint64(p[24:]), Offset: le.Uint32(p[32:]), Prev: [32]byte(p[36:])},
	}
	if !h.Code.Valid() || h.Sealed == 0 || h.Sealed > MaxSealed || int64(len(p)) < headerSize(h.Code) ||
		h.Epoch == 0 || h.At.Log == 0 || h.At.Log >= math.MaxInt64 || int64(h.At.Offset)+recordSize(h.Code, h.Sealed) > logs.MaxSize {
		return Header{}, ErrHeader
	}
	h.raw = p[:headerSize(h.Code)]
	return h, nil
}

// appendFixed appends the fields before the row hashes.
func (h Header) appendFixed(p []byte) []byte {
	le := binary.LittleEndian
	p = append(append(p, recordMagic...), byte(h.Code.K), byte(h.Code.N), 0, 0)
	p = le.AppendUint64(le.AppendUint32(p, h.Sealed), h.Epoch)
	p = le.AppendUint32(le.AppendUint64(p, h.At.Log), h.At.Offset)
	return append(p, h.At.Prev[:]...)
}

// sign completes a header for its n rows.
func (h *Header) sign(rows [][]byte, key ident.PrivateKey, vault ident.CID) {
	p := h.appendFixed(make([]byte, 0, headerSize(h.Code)))
	sums := p[len(p) : len(p)+len(rows)*rowHashSize]
	hashEach(rows, func(i int) {
		sum := blake3.Sum256(rows[i])
		copy(sums[i*rowHashSize:], sum[:rowHashSize])
	})
	p = p[:len(p)+len(sums)]
	signed := key.Sign(recordLabel, vault, p)
	h.raw = append(p, signed.Signature[:]...)
}

// hashEach calls hash for the index of each row, and for large rows on all cores. Hashing is most of the work of the
// one goroutine that seals the records.
func hashEach(rows [][]byte, hash func(i int)) {
	if len(rows[0]) >= parallelFrom {
		fan.Each(indexes(len(rows)), fan.All, hash)
		return
	}
	for i := range rows {
		hash(i)
	}
}

func (h Header) signedBy(lane ident.PublicKey, vault ident.CID) bool {
	cut := len(h.raw) - signatureSize
	return ident.Signed{Object: h.raw[:cut], Signature: ident.Signature(h.raw[cut:])}.Verify(lane, recordLabel, vault) == nil
}

// names reports whether row is the record's row of that index.
func (h Header) names(index int, row []byte) bool {
	sum := blake3.Sum256(row)
	return [rowHashSize]byte(sum[:]) == [rowHashSize]byte(h.raw[headerFixed+index*rowHashSize:])
}

// Next returns the position behind the record.
func (h Header) Next() Position {
	return Position{Log: h.At.Log, Offset: h.At.Offset + uint32(recordSize(h.Code, h.Sealed)), Prev: blake3.Sum256(h.raw)}
}
