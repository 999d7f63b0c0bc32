package checksum

import (
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"errors"
	"fmt"
	"hash"
	"hash/crc32"
	"strings"

	"github.com/cespare/xxhash/v2"
	"github.com/minio/crc64nvme"
	"github.com/zeebo/xxh3"
)

// Each error stands for one of S3's codes.
var (
	ErrInvalidMD5 = errors.New("invalid Content-MD5") // InvalidDigest
	ErrInvalid    = errors.New("invalid checksum")    // InvalidRequest
	ErrMismatch   = errors.New("wrong checksum")      // BadDigest
)

// Kind is an algorithm. Its values are stored, and never change.
type Kind uint8

// The kinds.
const (
	None Kind = iota
	CRC32
	CRC32C
	CRC64NVME
	SHA1
	SHA256
	SHA512
	MD5
	XXHash64
	XXHash3
	XXHash128
)

const headerPrefix = "x-amz-checksum-"

type algorithm struct {
	name       string
	size       int
	polynomial uint64 // of a CRC, with its bits reversed; else 0
	new        func() hash.Hash
}

func (k Kind) algorithm() algorithm {
	switch k {
	case CRC32:
		return algorithm{"CRC32", 4, crc32.IEEE, func() hash.Hash { return crc32.NewIEEE() }}
	case CRC32C:
		return algorithm{"CRC32C", 4, crc32.Castagnoli, func() hash.Hash { return crc32.New(crc32.MakeTable(crc32.Castagnoli)) }}
	case CRC64NVME:
		return algorithm{"CRC64NVME", 8, 0x9a6c9329ac4bc9b5, func() hash.Hash { return crc64nvme.New() }}
	case SHA1:
		return algorithm{"SHA1", sha1.Size, 0, sha1.New}
	case SHA256:
		return algorithm{"SHA256", sha256.Size, 0, sha256.New}
	case SHA512:
		return algorithm{"SHA512", sha512.Size, 0, sha512.New}
	case MD5:
		return algorithm{"MD5", md5.Size, 0, md5.New}
	case XXHash64:
		return algorithm{"XXHASH64", 8, 0, func() hash.Hash { return xxhash.New() }}
	case XXHash3:
		return algorithm{"XXHASH3", 8, 0, func() hash.Hash { return xxh3.New() }}
	case XXHash128:
		return algorithm{"XXHASH128", 16, 0, func() hash.Hash { return xxh3.New128() }}
	}
	return algorithm{new: func() hash.Hash { return nil }}
}

// Kinds returns all kinds but None.
func Kinds() []Kind {
	return []Kind{CRC32, CRC32C, CRC64NVME, SHA1, SHA256, SHA512, MD5, XXHash64, XXHash3, XXHash128}
}

// ParseKind reads an algorithm's name in any case. The empty name is that of None.
func ParseKind(name string) (Kind, error) {
	for k := None; k <= XXHash128; k++ {
		if strings.EqualFold(name, k.String()) {
			return k, nil
		}
	}
	return None, fmt.Errorf("%w: the algorithm %.40q is not one of %v", ErrInvalid, name, Kinds())
}

// String returns S3's name, such as CRC32C.
func (k Kind) String() string { return k.algorithm().name }

// Header returns the name of the header or trailer that carries a sum, in lower case.
func (k Kind) Header() string { return headerPrefix + strings.ToLower(k.String()) }

// New returns nil for None and for an unknown kind.
func (k Kind) New() hash.Hash { return k.algorithm().new() }

// Type says what the checksum of an object covers. Its values are stored, and never change.
type Type uint8

// The types.
const (
	FullObject Type = iota + 1 // the object's bytes
	Composite                  // the checksums of its parts
)

// String returns S3's name, which is empty for the zero value.
func (t Type) String() string {
	switch t {
	case FullObject:
		return "FULL_OBJECT"
	case Composite:
		return "COMPOSITE"
	}
	return ""
}

// MultipartType returns the type that a multipart upload asks for by name, or the kind's default for
// an empty name. None has only the zero type.
func (k Kind) MultipartType(asked string) (Type, error) {
	for _, t := range []Type{Composite, FullObject} {
		if k.combines(t) && (asked == "" || strings.EqualFold(asked, t.String())) {
			return t, nil
		}
	}
	if asked == "" {
		return 0, nil
	}
	return 0, fmt.Errorf("%w: the type %.40q cannot be used with the algorithm %q", ErrInvalid, asked, k)
}

func (k Kind) combines(t Type) bool {
	a := k.algorithm()
	return t == FullObject && a.polynomial != 0 || t == Composite && a.size > 0 && k != CRC64NVME
}
