package friendrpc

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"io"
	"time"

	"holdfast/internal/ident"
)

// This file holds the rule of who may do what in a space.

// LineLife is how long a pairing line can be redeemed.
const LineLife = 7 * 24 * time.Hour

// Secret is what a pairing line or a reading line carries. No verb of package fmt prints it.
type Secret [16]byte

// Format hides the secret.
func (Secret) Format(f fmt.State, _ rune) { io.WriteString(f, "(a line's secret)") }

func newSecret() (s Secret) {
	rand.Read(s[:])
	return s
}

func (s Secret) derive(purpose string) [sha256.Size]byte {
	return sha256.Sum256(append([]byte("holdfast keep "+purpose+" v1\x00"), s[:]...))
}

// ReadKey returns the key that a reading line stands for.
func (s Secret) ReadKey() ident.PrivateKey { return ident.NewPrivateKey(s.derive("reader")) }

// Right is what a key may do in a space. Each includes those before it.
type Right int

// The rights.
const (
	NoRight Right = iota
	MayRead
	MayWrite
)

// Rights is what the friend stores of a space's lines, as JSON. It holds no secret. The zero value admits no key.
type Rights struct {
	Line    []byte    `json:"line,omitempty"`   // the hash of the newest pairing line's secret
	Expires time.Time `json:"expires,omitzero"` // of that line
	Writer  Holder    `json:"writer,omitzero"`  // has redeemed that line
	Reader  Holder    `json:"reader,omitzero"`  // of the newest reading line
}

// Holder is a key that has a right. The zero value is no key.
type Holder ident.PublicKey

// IsZero reports whether there is no key.
func (h Holder) IsZero() bool { return h == Holder{} }

// MarshalText returns the key's text form.
func (h Holder) MarshalText() ([]byte, error) { return []byte(ident.PublicKey(h).String()), nil }

// UnmarshalText reads what MarshalText returns for a key.
func (h *Holder) UnmarshalText(p []byte) error {
	key, err := ident.ParsePublicKey(string(p))
	*h = Holder(key)
	return err
}

// Invite returns the secret of a new pairing line, and when that expires.
//
// SPEC: A new pairing line ends the earlier line and its write key.
func (r *Rights) Invite(now time.Time) (Secret, time.Time) {
	secret := newSecret()
	hash := secret.derive("line")
	r.Line, r.Expires, r.Writer = hash[:], now.Add(LineLife).Truncate(time.Minute).UTC(), Holder{}
	return secret, r.Expires
}

// InviteReader returns the secret of a new reading line, which ends the earlier one.
func (r *Rights) InviteReader() Secret {
	secret := newSecret()
	r.Reader = Holder(secret.ReadKey().Public())
	return secret
}

// redeem makes a key the writer.
//
// SPEC: The first key that shows the secret before it expires becomes the write key.
func (r *Rights) redeem(secret Secret, key ident.PublicKey, now time.Time) error {
	hash := secret.derive("line")
	switch {
	case subtle.ConstantTimeCompare(hash[:], r.Line) != 1:
		return ErrDenied
	case r.Writer == Holder(key):
		return nil
	case !r.Writer.IsZero():
		return ErrUsed
	case now.After(r.Expires):
		return ErrExpired
	}
	r.Writer = Holder(key)
	return nil
}

// rightOf returns ErrDenied in place of NoRight.
//
// SPEC: The write key may read and write. The key of the reading line, and the owner key of any first charter in the space, may only read.
func rightOf(space Keys, key ident.PublicKey) (Right, error) {
	rights, err := space.Rights()
	switch {
	case err != nil:
		return NoRight, err
	case rights.Writer == Holder(key):
		return MayWrite, nil
	case rights.Reader == Holder(key):
		return MayRead, nil
	}
	switch isOwner, err := space.IsOwner(key); {
	case err != nil:
		return NoRight, err
	case isOwner:
		return MayRead, nil
	}
	return NoRight, ErrDenied
}
