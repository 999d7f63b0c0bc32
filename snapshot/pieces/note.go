package pieces

import (
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
)

// MaxNote bounds the length of an encoded Note.
const MaxNote = 128 << 10

// mostAvoided bounds Note.Avoid.
const mostAvoided = 2048

// ErrNote says that bytes are not a Note.
var ErrNote = errors.New("not a note on pieces")

// Note is what a backup of a source tells the next one. It only steers sizes, so no data depends on it.
// Under the zero value nothing is split.
type Note struct {
	Size  int         `cbor:"size"`            // of pieces, in bytes; 0 splits nothing
	Busy  int         `cbor:"busy,omitempty"`  // backups in a row whose databases were mostly new
	Pause int         `cbor:"pause,omitempty"` // backups that split nothing from now on
	Avoid []ident.CID `cbor:"avoid,omitempty"` // segments whose pieces are stored again; the last to be named come first
}

// Encode returns what ParseNote reads.
func (n Note) Encode() []byte { return wire.MustEncode(n) }

// ParseNote refuses a note that no backup would have written. The error is ErrNote, and comes with the zero Note.
func ParseNote(p []byte) (Note, error) {
	var n Note
	if len(p) > MaxNote {
		return Note{}, fmt.Errorf("%w: %d bytes", ErrNote, len(p))
	}
	if err := wire.Decode(p, &n); err != nil {
		return Note{}, fmt.Errorf("%w: %w", ErrNote, err)
	}
	if !n.isValid() {
		return Note{}, fmt.Errorf("%w: a value is out of range", ErrNote)
	}
	return n, nil
}

func (n Note) isValid() bool {
	isSize := isPowerOfTwo(n.Size) && n.Size >= leastSize && n.Size <= largestSize
	if n.Size != 0 && !isSize {
		return false
	}
	return n.Busy >= 0 && n.Busy < busyBackups && n.Pause >= 0 && n.Pause <= pauseBackups && len(n.Avoid) <= mostAvoided
}
