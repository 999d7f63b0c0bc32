package content

import (
	"crypto/cipher"
	"crypto/rand"
	"os"

	"github.com/zeebo/blake3"
	"golang.org/x/crypto/chacha20poly1305"

	"holdfast/internal/ident"
	"holdfast/seal"
)

// A kept segment's file key follows the segment in its file, so both go together. It is encrypted under a key that is
// derived from the device's secret identities: only what could unwrap the file key can read it here.

const (
	keptKeyContext = "holdfast 2026-12 file keys of segments in the cache v1"
	keptKeySize    = nonceSize + len(seal.FileKey{}) + chacha20poly1305.Overhead
	nonceSize      = chacha20poly1305.NonceSizeX
)

func keyCipher(identities []seal.Identity) cipher.AEAD {
	h := blake3.NewDeriveKey(keptKeyContext)
	for _, id := range identities {
		seed := id.Seed()
		_, _ = h.Write(seed[:]) // never fails
	}
	aead, _ := chacha20poly1305.NewX(h.Sum(nil)) // the key has the right length
	return aead
}

// SaveKey implements object.Kept.
func (k *keptSegments) SaveKey(segment ident.CID, length int64, key seal.FileKey) {
	if f := k.open(segment, os.O_WRONLY, length); f != nil {
		defer f.Close()
		nonce := make([]byte, nonceSize, keptKeySize)
		_, _ = rand.Read(nonce)                                                      // never fails
		_, _ = f.WriteAt(k.keys.Seal(nonce, nonce, key[:], segment.Bytes()), length) // at worst it is unwrapped again
	}
}

// Key implements object.Kept.
func (k *keptSegments) Key(segment ident.CID, length int64) (key seal.FileKey, ok bool) {
	f := k.open(segment, os.O_RDONLY, length+int64(keptKeySize))
	if f == nil {
		return key, false
	}
	defer f.Close()
	sealed := make([]byte, keptKeySize)
	if _, err := f.ReadAt(sealed, length); err != nil {
		return key, false
	}
	_, err := k.keys.Open(key[:0], sealed[:nonceSize], sealed[nonceSize:], segment.Bytes())
	return key, err == nil
}
