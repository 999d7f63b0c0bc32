package index

import (
	"crypto/subtle"
	"encoding/binary"
	"sync"
	"sync/atomic"

	"github.com/zeebo/blake3"

	"holdfast/internal/ident"
)

// tagSize is the length of the tag that ends every record of the index. The tag is a message authentication code
// over the record's table, key and value, made with a key of this device.
//
// The index is a cache, which an attacker may be able to write to. Without tags, he could add a record that says
// "chunk X is stored already", and the next backup would leave X out. With tags, he can only delete a record, or put
// an old one back. Both only cost time, because the facts about chunks, segments and entries never change.
//
// A record with a wrong tag counts as absent, and the index file is rebuilt when it is next opened.
const tagSize = 16

// tagger makes tags. It is safe for concurrent use.
type tagger struct {
	hashers sync.Pool // of *hasher
	damaged atomic.Bool
}

type hasher struct {
	*blake3.Hasher
	buf []byte
}

func newTagger(key [32]byte) *tagger {
	t := &tagger{}
	t.hashers.New = func() any {
		h, err := blake3.NewKeyed(key[:])
		if err != nil {
			panic(err) // the key has the right length
		}
		return &hasher{Hasher: h}
	}
	return t
}

// sum appends a keyed digest of a record to p.
func (t *tagger) sum(p []byte, table, key string, value []byte) []byte {
	h := t.hashers.Get().(*hasher)
	defer t.hashers.Put(h)
	h.buf = append(append(h.buf[:0], table...), 0)
	h.buf = binary.LittleEndian.AppendUint32(h.buf, uint32(len(key)))
	h.buf = append(append(h.buf, key...), value...)
	h.Reset()
	h.Write(h.buf)
	return h.Sum(p)
}

// open returns the value of the stored record p, and false if p is nil or its tag is wrong.
func (t *tagger) open(table, key string, p []byte) ([]byte, bool) {
	if p == nil {
		return nil, false
	}
	n := len(p) - tagSize
	var sum [32]byte
	if n < 0 || subtle.ConstantTimeCompare(p[n:], t.sum(sum[:0], table, key, p[:n])[:tagSize]) != 1 {
		t.damaged.Store(true)
		return nil, false
	}
	return p[:n], true
}

// seal returns the record to store for a value: the value, followed by its tag.
func (t *tagger) seal(table, key string, value []byte) []byte {
	p := append(make([]byte, 0, len(value)+32), value...)
	return t.sum(p, table, key, value)[:len(value)+tagSize]
}

// base returns the number of an entry's first claim; its further claims are numbered base+1, base+2 and so on.
// The number is a keyed hash of the entry's CID, so it has the same meaning in an old record as in a new one.
// An attacker without the key cannot find two entries whose numbers overlap.
func (t *tagger) base(entry ident.CID) uint64 {
	var sum [32]byte
	return binary.LittleEndian.Uint64(t.sum(sum[:0], tableClaims, string(entry.Bytes()), nil))
}
