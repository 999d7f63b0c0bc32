package checksum

import (
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"
)

// Sum is a checksum. The zero value means that there is none.
type Sum struct {
	Kind   Kind
	Digest string // raw bytes
	Parts  int    // how many parts a composite sum covers; else 0
}

// Parse reads what String writes. The error is ErrInvalid.
func Parse(k Kind, text string) (Sum, error) {
	encoded, count, composite := strings.Cut(text, "-")
	digest, err := base64.StdEncoding.DecodeString(encoded)
	parts, countErr := strconv.ParseUint(count, 10, 16)
	if err != nil || len(digest) == 0 || len(digest) != k.algorithm().size || composite && (countErr != nil || parts == 0) {
		return Sum{}, fmt.Errorf("%w: %.100q is not a %s checksum in Base64", ErrInvalid, text, k)
	}
	return Sum{Kind: k, Digest: string(digest), Parts: int(parts)}, nil
}

// String returns the digest in Base64. A composite sum ends with a dash and the number of parts.
func (s Sum) String() string {
	text := base64.StdEncoding.EncodeToString([]byte(s.Digest))
	if s.Parts > 0 {
		text += "-" + strconv.Itoa(s.Parts)
	}
	return text
}

// Type returns zero for the zero Sum.
func (s Sum) Type() Type {
	switch {
	case s.Kind == None:
		return 0
	case s.Parts > 0:
		return Composite
	}
	return FullObject
}

// Matches reports whether a client's sum is s. Clients may omit the number of parts.
func (s Sum) Matches(given Sum) bool {
	return s.Kind == given.Kind && s.Digest == given.Digest && (given.Parts == 0 || given.Parts == s.Parts)
}
