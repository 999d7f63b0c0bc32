package invitation

import (
	"bytes"
	"encoding/base32"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"strings"

	"holdfast/internal/errkind"
	"holdfast/internal/typed"
)

// Kind says what the contents of an envelope are.
type Kind byte

// The kinds of invitations. A number is never used again.
const (
	Operator Kind = 1
	Merchant Kind = 2
	Guardian Kind = 3 // from an owner to a future guardian
	Recovery Kind = 4 // from a guardian to a person who recovers a vault
	Address  Kind = 5 // from a node that has moved to all who use it

	Keep        Kind = 6 // from a friend who keeps a copy to its owner, who may then write
	KeepRead    Kind = 7 // from that friend to a person who may only read
	KeepAddress Kind = 8 // from that friend after a change of address
	KeepCall    Kind = 9 // from an owner to a friend who cannot be dialled
)

// ErrKind says that a line is meant for another command.
var ErrKind = errkind.New(errkind.Invalid, "this line is meant for another command")

// KindError is ErrKind with the kind that the line has.
type KindError struct{ Got Kind }

func (e KindError) Unwrap() error { return ErrKind }

func (e KindError) Error() string {
	switch e.Got {
	case Operator, Merchant:
		return ErrKind.Error() + ": it is an invitation to a network"
	case Guardian:
		return ErrKind.Error() + ": it invites a guardian"
	case Recovery:
		return ErrKind.Error() + ": it is a guardian's offer to help with a recovery"
	case Address:
		return ErrKind.Error() + ": it is a node's address, for holdfast network mend"
	case Keep, KeepAddress:
		return ErrKind.Error() + ": it is from a friend who keeps a copy, for holdfast offsite add"
	case KeepRead:
		return ErrKind.Error() + ": it lets you read a copy at a friend's, for holdfast recover"
	case KeepCall:
		return ErrKind.Error() + ": it asks the friend who keeps a copy to call its owner, with holdfast offsite keep"
	}
	return ErrKind.Error() + ", or for a newer holdfast"
}

// Envelope is an invitation of any kind. Its contents hold a secret.
type Envelope struct {
	Kind     Kind
	Contents []byte
}

// What can be wrong with a line. No error repeats the line.
var (
	ErrNone     = errkind.New(errkind.Invalid, "this is not an invitation: an invitation begins with "+prefix+version)
	ErrMistyped = errkind.New(errkind.Invalid, "the invitation is mistyped or cut short: copy the whole line again")
	ErrSeveral  = errkind.New(errkind.Invalid, "the text holds more than one invitation: give only one")
	ErrVersion  = errkind.New(errkind.Config, "the invitation is of a kind or version that this program does not know: upgrade holdfast")
)

const (
	prefix  = "hfinv"
	version = "1"

	// MaxContents limits the contents of an envelope.
	MaxContents = 4 << 10
	// MaxText limits the text in which a line is looked for.
	MaxText = 1 << 20

	headSize  = 3 // kind and length
	maxStarts = 64
)

var encoding = base32.NewEncoding("abcdefghijklmnopqrstuvwxyz234567").WithPadding(base32.NoPadding)

// lookalikes are digits that base32 lacks, and the letters that they are read for.
var lookalikes = strings.NewReplacer("0", "o", "1", "l", "8", "b", "9", "g")

func checksum(p []byte) uint32 { return crc32.Checksum(p, crc32.MakeTable(crc32.Castagnoli)) }

// Line returns the envelope as one word of letters and digits, which a double click selects whole.
func (e Envelope) Line() (string, error) {
	if len(e.Contents) > MaxContents {
		return "", fmt.Errorf("write invitation: %d bytes, above %d", len(e.Contents), MaxContents)
	}
	p := append(binary.BigEndian.AppendUint16([]byte{byte(e.Kind)}, uint16(len(e.Contents))), e.Contents...)
	return prefix + version + encoding.EncodeToString(binary.LittleEndian.AppendUint32(p, checksum(p))), nil
}

// Open finds the one invitation in a text. The line says how long it is, so that letter case,
// white space, quoting, punctuation and the text around it do not matter.
func Open(text []byte) (Envelope, error) {
	if len(text) > MaxText {
		return Envelope{}, fmt.Errorf("%w; the text has over %d bytes", ErrNone, MaxText)
	}
	rest := strings.Map(func(r rune) rune {
		if 'a' <= r && r <= 'z' || '0' <= r && r <= '9' {
			return r
		}
		return -1
	}, strings.ToLower(typed.Plain(typed.Letter(text))))
	var found *Envelope
	failure := ErrNone
	for range maxStarts {
		var more bool
		if _, rest, more = strings.Cut(rest, prefix); !more {
			break
		}
		switch e, err := decode(rest); {
		case err != nil:
			failure = err
		case found == nil:
			found = &e
		case found.Kind != e.Kind || !bytes.Equal(found.Contents, e.Contents):
			return Envelope{}, ErrSeveral
		}
	}
	if found == nil {
		return Envelope{}, failure
	}
	return *found, nil
}

// decode reads an envelope from what follows the prefix.
func decode(s string) (Envelope, error) {
	if s != "" && '2' <= s[0] && s[0] <= '9' {
		return Envelope{}, ErrVersion
	}
	if s == "" || !strings.Contains(version+"li", s[:1]) {
		return Envelope{}, ErrMistyped
	}
	head, ok := first(s[1:], headSize)
	if !ok || binary.BigEndian.Uint16(head[1:]) > MaxContents {
		return Envelope{}, ErrMistyped
	}
	end := headSize + int(binary.BigEndian.Uint16(head[1:]))
	p, ok := first(s[1:], end+crc32.Size)
	if !ok || binary.LittleEndian.Uint32(p[end:]) != checksum(p[:end]) {
		return Envelope{}, ErrMistyped
	}
	return Envelope{Kind(p[0]), p[headSize:end]}, nil
}

// first decodes the first n bytes of a text.
func first(s string, n int) ([]byte, bool) {
	length := encoding.EncodedLen(n)
	if len(s) < length {
		return nil, false
	}
	p, err := encoding.DecodeString(lookalikes.Replace(s[:length]))
	return p, err == nil && len(p) == n
}
