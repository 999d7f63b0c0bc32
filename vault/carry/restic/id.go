package restic

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
)

// ID is the SHA-256 of a repository's file, or of a blob's plaintext.
type ID [sha256.Size]byte

func (id ID) String() string { return hex.EncodeToString(id[:]) }

// Short is the form that restic's listings show.
func (id ID) Short() string { return id.String()[:8] }

// UnmarshalText reads 64 hexadecimal digits.
func (id *ID) UnmarshalText(text []byte) error {
	if len(text) != hex.EncodedLen(len(id)) {
		return fmt.Errorf("an ID of %d characters", len(text))
	}
	_, err := hex.Decode(id[:], text)
	return err
}

func (id ID) check(p []byte) error {
	if sha256.Sum256(p) != id {
		return fmt.Errorf("%w: the content does not match its hash", ErrDamaged)
	}
	return nil
}
