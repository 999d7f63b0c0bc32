package checksum

import (
	"encoding/binary"
	"fmt"
)

// Part is one part of a multipart upload.
type Part struct {
	Sum  Sum
	Size int64
}

// Combine returns the checksum of the object that consists of parts. The error is ErrInvalid.
func Combine(k Kind, t Type, parts []Part) (Sum, error) {
	if !k.combines(t) || len(parts) == 0 {
		return Sum{}, fmt.Errorf("%w: %d parts give no %q checksum of the type %q", ErrInvalid, len(parts), k, t)
	}
	a := k.algorithm()
	for _, p := range parts {
		if p.Sum.Kind != k || len(p.Sum.Digest) != a.size || p.Sum.Parts != 0 || p.Size < 0 {
			return Sum{}, fmt.Errorf("%w: every part of this upload needs a %s checksum", ErrInvalid, k)
		}
	}
	if t == FullObject {
		return Sum{Kind: k, Digest: combineCRCs(a, parts)}, nil
	}
	h := k.New()
	for _, p := range parts {
		h.Write([]byte(p.Sum.Digest))
	}
	return Sum{Kind: k, Digest: string(h.Sum(nil)), Parts: len(parts)}, nil
}

// combineCRCs uses CRC(AB) = CRC(A)·x^(bits of B) + CRC(B), which holds for a CRC whose initial value
// equals its final mask.
func combineCRCs(a algorithm, parts []Part) string {
	r := ring{modulus: a.polynomial, one: 1 << (8*a.size - 1)}
	var crc uint64
	var word [8]byte
	for _, p := range parts {
		copy(word[8-a.size:], p.Sum.Digest)
		crc = r.shift(crc, p.Size) ^ binary.BigEndian.Uint64(word[:])
	}
	binary.BigEndian.PutUint64(word[:], crc)
	return string(word[8-a.size:])
}

// ring computes with polynomials over GF(2) modulo that of a CRC. The highest bit is the constant term.
type ring struct{ modulus, one uint64 }

// shift multiplies by x^(8·bytes).
func (r ring) shift(a uint64, bytes int64) uint64 {
	for power := r.one >> 8; bytes > 0; bytes, power = bytes>>1, r.multiply(power, power) {
		if bytes&1 == 1 {
			a = r.multiply(a, power)
		}
	}
	return a
}

func (r ring) multiply(a, b uint64) (product uint64) {
	for term := r.one; term != 0; term >>= 1 {
		if a&term != 0 {
			product ^= b
		}
		b = b>>1 ^ (b&1)*r.modulus
	}
	return product
}
