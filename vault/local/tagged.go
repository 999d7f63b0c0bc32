package local

import (
	"crypto/subtle"

	"github.com/zeebo/blake3"

	"holdfast/internal/ident"
)

// WriteTagged is WriteCache for content that no signature proves. A tag under key precedes it.
func WriteTagged(path string, key [32]byte, p []byte) {
	WriteCache(path, append(cacheMAC(key, p), p...))
}

// ReadTagged returns what WriteTagged wrote under the same key; false for any other file, or none.
func ReadTagged(path string, key [32]byte, limit int64) ([]byte, bool) {
	p, err := ReadLimited(path, limit)
	if err != nil || len(p) < ident.HashSize || subtle.ConstantTimeCompare(p[:ident.HashSize], cacheMAC(key, p[ident.HashSize:])) != 1 {
		return nil, false
	}
	return p[ident.HashSize:], true
}

func cacheMAC(key [32]byte, p []byte) []byte {
	h, err := blake3.NewKeyed(key[:])
	if err != nil {
		panic(err) // the key has the right length
	}
	h.Write(p)
	return h.Sum(nil)
}
