package seal

import (
	"fmt"
	"io"

	"golang.org/x/crypto/chacha20"
)

// This file holds how an uncompressed chunk is read without the rest of its pieces. Its keyed ID then stands in for their tags.
// A compressed chunk is never read so: the decoder would work on bytes that a holder can flip at will.

const cipherBlock = 64 // bytes of ChaCha20's key stream

// ExcerptRange returns where n > 0 bytes of plaintext lie in a sealed file. The range includes the tags between them.
func ExcerptRange(headerLen int, off, n int64) (lo, hi int64) {
	place := func(off int64) int64 { return int64(headerLen) + nonceSize + off + off/pieceSize*tagSize }
	return place(off), place(off+n-1) + 1
}

// ReadExcerpt returns an uncompressed chunk of a sealed section of size bytes, checked against its ID. It reads the
// chunk's ExcerptRange in one call. The error is ErrChunk or one of src.
func (k Keys) ReadExcerpt(src io.ReaderAt, size int64, headerLen int, key PayloadKey, r Row) ([]byte, error) {
	total, ok := plainSize(size, int64(headerLen))
	inSection := ok && r.check() == nil && r.end() <= total
	if !inSection || r.Coding != Plain {
		return nil, fmt.Errorf("read chunk %v: %w", r.ID, ErrChunk)
	}
	lo, hi := ExcerptRange(headerLen, int64(r.Offset), int64(r.Stored))
	sealed := make([]byte, hi-lo)
	if err := readFull(src, sealed, lo); err != nil {
		return nil, fmt.Errorf("read chunk %v: %w", r.ID, err)
	}
	plain := sealed[:0]
	for at, off := int64(0), int64(r.Offset); off < r.end(); {
		n := min(r.end()-off, pieceSize-off%pieceSize)
		key.decrypt(sealed[at:at+n], off, total)
		plain = append(plain, sealed[at:at+n]...)
		at, off = at+n+tagSize, off+n
	}
	if err := k.Check(r.Kind, r.ID, plain); err != nil {
		return nil, err
	}
	return plain, nil
}

// decrypt works in place on bytes of one piece, which are at off in a plaintext of total bytes. It authenticates nothing.
func (k PayloadKey) decrypt(p []byte, off, total int64) {
	nonce := pieceNonce(off/pieceSize, off/pieceSize == (total-1)/pieceSize)
	stream, _ := chacha20.NewUnauthenticatedCipher(k[:], nonce[:]) // both have the right length

	// Block 0 makes the key of the tag (RFC 8439, section 2.8).
	stream.SetCounter(1 + uint32(off%pieceSize/cipherBlock))
	skipped := make([]byte, off%cipherBlock, cipherBlock)
	stream.XORKeyStream(skipped, skipped)
	stream.XORKeyStream(p, p)
}
