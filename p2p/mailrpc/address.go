package mailrpc

import (
	"cmp"
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/internal/lazy"
	"holdfast/internal/wire"
)

// The labels of docs/spec/format.md.
const (
	LabelAddress ident.Label = "mail-address"
	LabelCall    ident.Label = "mail-call"
)

const (
	version = 1
	// MaxAddress is the length of an encoded Address at most.
	MaxAddress = 1 << 10
	maxMailbox = 254
	maxNumber  = 1 << 53
)

// ErrAddress refuses the form of a mail address.
var ErrAddress = errors.New("not a mail address of the form anna@example.org")

var (
	// mailbox leaves out quotes, routes, lists and IP addresses, which could make a server deliver elsewhere.
	mailbox     = lazy.Regexp(`^[A-Za-z0-9_][A-Za-z0-9_+'=&-]*(\.[A-Za-z0-9_+'=&-]+)*@([A-Za-z0-9][A-Za-z0-9-]*\.)+[A-Za-z][A-Za-z0-9-]+$`)
	languageTag = lazy.Regexp(`^[A-Za-z0-9-]{0,35}$`)
)

// CheckAddress returns ErrAddress unless members write to such an address.
func CheckAddress(to string) error {
	if len(to) > maxMailbox || !mailbox().MatchString(to) {
		return fmt.Errorf("%.80q is %w", to, ErrAddress)
	}
	return nil
}

// Address says where a guardian wants mail about every vault that she guards. The zero value is older than any other.
type Address struct {
	V        int64           `cbor:"v"`
	By       ident.PublicKey `cbor:"by"`
	Number   int64           `cbor:"number"`       // orders her records
	To       string          `cbor:"to,omitempty"` // empty: she wants no mail
	Language string          `cbor:"language,omitempty"`

	encoded string // with its signature
}

// SignAddress signs a, whose By is filled in.
func SignAddress(key ident.PrivateKey, a Address) (Address, error) {
	a.V, a.By = version, key.Public()
	object, err := wire.Encode(a)
	if err != nil {
		return Address{}, err
	}
	if a.To != "" {
		err = CheckAddress(a.To)
	}
	if err != nil {
		return Address{}, err
	}
	return VerifyAddress(wire.MustEncode(key.Sign(LabelAddress, ident.CID{}, object)), a.By)
}

// VerifyAddress reads a record that a guardian has signed.
func VerifyAddress(p []byte, by ident.PublicKey) (Address, error) {
	var s ident.Signed
	var a Address
	isDecoded := len(p) <= MaxAddress && wire.Decode(p, &s) == nil && wire.DecodeVersion(s.Object, version, &a) == nil
	if !isDecoded || !a.isWellFormed(by) {
		return Address{}, errors.New("the record of a mail address is malformed")
	}
	if err := s.Verify(by, LabelAddress, ident.CID{}); err != nil {
		return Address{}, fmt.Errorf("verify mail address: %w", err)
	}
	a.encoded = string(p)
	return a, nil
}

// Bytes returns the record with its signature.
func (a Address) Bytes() []byte { return []byte(a.encoded) }

// Newer reports whether a replaces another record of the same guardian.
//
// SPEC: Of two addresses by one guardian, the greater number wins, then the greater encoding.
func (a Address) Newer(other Address) bool {
	return cmp.Or(cmp.Compare(a.Number, other.Number), cmp.Compare(a.encoded, other.encoded)) > 0
}

func (a Address) isWellFormed(by ident.PublicKey) bool {
	if a.To != "" && CheckAddress(a.To) != nil {
		return false
	}
	isNumbered := a.Number >= 1 && a.Number <= maxNumber
	return a.By == by && isNumbered && languageTag().MatchString(a.Language)
}
