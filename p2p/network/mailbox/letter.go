package mailbox

import (
	"errors"
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
)

// The limits of docs/spec/mailbox.md.
const (
	MaxLetter = 8 << 10 // bytes of the signed object
	MaxLife   = 366 * 24 * time.Hour
	PerSlot   = 16
)

// A node's refusals.
var (
	ErrLetter   = errors.New("the letter is malformed, too long or not signed by its slot's key")
	ErrLife     = errors.New("the letter has expired or would last too long: a clock is wrong")
	ErrSlotFull = errors.New("the mailbox takes no more letters for this line")
	ErrFull     = errors.New("the mailbox is full")
	ErrStorage  = errors.New("the node cannot write to its disk")
)

const label ident.Label = "mailbox-letter"

const letterVersion = 1

// Letter is what a slot holds. A slot is named by the key that signs its letters, so a node that
// knows the name cannot write to it.
type Letter struct {
	V       int64           `cbor:"v"`
	Slot    ident.PublicKey `cbor:"slot"`
	Expires int64           `cbor:"expires"` // in seconds since 1970
	Sealed  []byte          `cbor:"sealed"`
}

// Sign makes a letter for the slot of a key.
func Sign(key ident.PrivateKey, sealed []byte, expires time.Time) (ident.Signed, error) {
	p, err := wire.Encode(Letter{letterVersion, key.Public(), expires.Unix(), sealed})
	if err != nil {
		return ident.Signed{}, err
	}
	if len(p) > MaxLetter {
		return ident.Signed{}, fmt.Errorf("%w: %d bytes", ErrLetter, len(p))
	}
	return key.Sign(label, ident.CID{}, p), nil
}

// Verify reads a letter. The error is ErrLetter.
func Verify(s ident.Signed) (Letter, error) {
	var l Letter
	if len(s.Object) > MaxLetter || wire.DecodeVersion(s.Object, letterVersion, &l) != nil {
		return Letter{}, ErrLetter
	}
	if s.Verify(l.Slot, label, ident.CID{}) != nil {
		return Letter{}, ErrLetter
	}
	return l, nil
}
