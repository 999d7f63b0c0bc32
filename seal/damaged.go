package seal

import (
	"bytes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"io"
	"slices"

	"filippo.io/age"
	"golang.org/x/crypto/chacha20poly1305"
)

// This file reads a section whose end is lost. Package age gives random access only after it has opened the
// last piece, so the pieces are opened here, as in C2SP age.md, "Payload".

// UnwrapHead returns the file key from the first HeadSize bytes of a section. The error is ErrSealed.
func UnwrapHead(head []byte, ids []Identity) (FileKey, error) {
	header, err := age.ExtractHeader(bytes.NewReader(head))
	if err != nil {
		return FileKey{}, ErrSealed
	}
	for _, id := range ids {
		u := unwrapper{id: id}
		if _, err := age.DecryptHeader(header, &u); err == nil {
			return u.key, nil
		}
	}
	return FileKey{}, ErrSealed
}

// OpenDamagedSection is OpenSectionWithKey that reads only the first HeadSize bytes. Each piece is
// authenticated when it is read; the section's size is not.
func OpenDamagedSection(src io.ReaderAt, size int64, key FileKey) (*Section, error) {
	header, err := age.ExtractHeader(io.NewSectionReader(source{src}, 0, min(size, HeadSize)))
	if err != nil {
		return nil, opened(err)
	}
	n, ok := plainSize(size, int64(len(header)))
	if !ok {
		return nil, ErrSealed
	}
	nonce := make([]byte, nonceSize)
	if err := readFull(src, nonce, int64(len(header))); err != nil {
		return nil, err
	}
	payloadKey, err := hkdf.Key(sha256.New, key[:], nonce, "payload", chacha20poly1305.KeySize)
	if err != nil {
		return nil, err
	}
	aead, err := chacha20poly1305.New(payloadKey)
	if err != nil {
		return nil, err
	}
	plain := singlePieces{source{src}, aead, len(header), size}
	return &Section{file{&pieces{plain: plain, size: n}, n, len(header)}, key}, nil
}

// singlePieces opens each piece of an age file independently of the others.
type singlePieces struct {
	src    io.ReaderAt
	aead   cipher.AEAD
	header int
	size   int64 // of the sealed file
}

// ReadAt takes only whole pieces inside the file, as pieces asks for them.
func (s singlePieces) ReadAt(p []byte, off int64) (n int, err error) {
	pooled := takeBuffer()
	defer buffers.Put(pooled)
	*pooled = slices.Grow((*pooled)[:0], sealedPiece)
	buf := (*pooled)[:sealedPiece]
	for ; n < len(p); off += pieceSize {
		lo, hi := CipherRange(s.header, off, 1)
		var nonce [chacha20poly1305.NonceSize]byte // the piece's number, and a flag for the last
		binary.BigEndian.PutUint64(nonce[3:], uint64(off/pieceSize))
		if hi >= s.size {
			hi, nonce[11] = s.size, 1
		}
		if err := readFull(s.src, buf[:hi-lo], lo); err != nil {
			return 0, err
		}
		plain, err := s.aead.Open(p[n:n:len(p)], nonce[:], buf[:hi-lo], nil)
		if err != nil || n+len(plain) > len(p) {
			return 0, ErrSealed
		}
		n += len(plain)
	}
	return n, nil
}
