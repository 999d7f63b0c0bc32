package book

import (
	"encoding/binary"
	"errors"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/store"
)

// Record is what the book holds for one shard.
type Record struct {
	Device    ident.PublicKey // who put it; zero if that is not known any more
	Nonce     [16]byte        // of the commit
	Size      int64           // of the payload
	Until     int64           // ms since 1970; not let go before
	Certified bool            // a certified entry names its segment
	Trashed   bool            // it is in the trash
}

// Due reports whether the members may be asked if anybody needs the shard.
func (r Record) Due(now time.Time) bool {
	return !r.Certified && !r.Trashed && r.Until < ledger.Millis(now)
}

// ErrDamaged says that a record cannot be decoded.
var ErrDamaged = errors.New("the shard records are damaged")

const (
	deviceSize   = len(ident.PublicKey{})
	recordSize   = deviceSize + 16 + 8 + 8 + 1
	shardKeySize = 2*ident.CIDSize + 2
)

// EncodeShardKey returns the stored form of a key: vault, segment, index.
func EncodeShardKey(k store.Key) []byte {
	return binary.BigEndian.AppendUint16(segmentPrefix(k.Vault, k.Segment), uint16(k.Index))
}

// segmentPrefix is what the keys of all shards of a segment begin with.
func segmentPrefix(vault, segment ident.CID) []byte {
	p := make([]byte, 0, shardKeySize)
	return append(append(p, vault.Bytes()...), segment.Bytes()...)
}

func encodeRecord(r Record) []byte {
	p := make([]byte, 0, recordSize)
	p = append(p, r.Device[:]...)
	p = append(p, r.Nonce[:]...)
	p = binary.BigEndian.AppendUint64(p, uint64(r.Size))
	p = binary.BigEndian.AppendUint64(p, uint64(r.Until))
	return append(p, r.flags())
}

// The flags of a record.
const (
	flagCertified = 1 << iota
	flagTrashed
)

func (r Record) flags() (f byte) {
	if r.Certified {
		f |= flagCertified
	}
	if r.Trashed {
		f |= flagTrashed
	}
	return f
}

// DecodeShardKey reverses EncodeShardKey, or returns ErrDamaged.
func DecodeShardKey(k []byte) (store.Key, error) {
	if len(k) != shardKeySize {
		return store.Key{}, ErrDamaged
	}
	vault, err := ident.CIDFromBytes(k[:ident.CIDSize])
	segment, err2 := ident.CIDFromBytes(k[ident.CIDSize : 2*ident.CIDSize])
	if err != nil || err2 != nil {
		return store.Key{}, ErrDamaged
	}
	return store.Key{Vault: vault, Segment: segment, Index: int(binary.BigEndian.Uint16(k[2*ident.CIDSize:]))}, nil
}

func decodeRecord(v []byte) (Record, error) {
	if len(v) != recordSize {
		return Record{}, ErrDamaged
	}
	rest := v[deviceSize:]
	return Record{
		Device:    ident.PublicKey(v[:deviceSize]),
		Nonce:     [16]byte(rest),
		Size:      int64(binary.BigEndian.Uint64(rest[16:])),
		Until:     int64(binary.BigEndian.Uint64(rest[24:])),
		Certified: rest[32]&flagCertified != 0,
		Trashed:   rest[32]&flagTrashed != 0,
	}, nil
}
