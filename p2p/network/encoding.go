package network

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
)

// MaxList limits an encoded list: the room of four kinds, and the removals.
const MaxList = 4*roomOfKind + 2<<20

// Contents is a list as it is stored and sent. Nothing in it is verified.
type Contents struct {
	V       int64          `cbor:"v"`
	Records []ident.Signed `cbor:"records"`
	Removed []Removal      `cbor:"removed,omitempty"` // the sender's word
}

// Removal is final on the machine that holds it.
type Removal struct {
	Participant ident.PublicKey `cbor:"participant"`
	Keep        []ident.CID     `cbor:"keep,omitempty"` // its admissions that stay valid
}

// Removals returns the final removals, sorted.
func (l *List) Removals() (out []Removal) {
	for _, key := range slices.SortedFunc(maps.Keys(l.removed), ident.PublicKey.Compare) {
		out = append(out, Removal{key, l.removed[key]})
	}
	return out
}

// Encode returns the list with its removals. The caller must not change the bytes.
func (l *List) Encode() []byte { return l.encoded() }

// Digest is equal for two lists with the same records, in any order.
func (l *List) Digest() ident.CID { return l.digest() }

func (l *List) sum() ident.CID {
	var all []byte
	for _, id := range slices.SortedFunc(maps.Keys(l.held), ident.CID.Compare) {
		all = append(all, id.Bytes()...)
	}
	return ident.SumRaw(all)
}

// EncodeRecords returns contents without removals.
func EncodeRecords(records []ident.Signed) []byte {
	return wire.MustEncode(Contents{V: version, Records: records})
}

// Decode reads what Encode or EncodeRecords has written.
func Decode(p []byte) (c Contents, err error) {
	if len(p) > MaxList {
		return c, fmt.Errorf("%w: %w", ErrRecord, wire.ErrTooLong)
	}
	if err := wire.DecodeVersion(p, version, &c); err != nil {
		return Contents{}, fmt.Errorf("%w: %w", ErrRecord, err)
	}
	return c, nil
}

// List verifies the records, and adopts the removals unverified. The caller clears those of a
// source that it does not trust, and compares the ID.
func (c Contents) List() (*List, error) {
	if len(c.Records) == 0 {
		return nil, fmt.Errorf("%w: the list is empty", ErrRecord)
	}
	l, err := begin(c.Records[0])
	if err != nil {
		return nil, err
	}
	if l, err = l.With(c.Records[1:]...); err != nil && !errors.Is(err, ErrFull) {
		return nil, err
	}
	return l.Adopt(c.Removed...), nil
}

// Parse is Decode and List, for bytes from a trusted source.
func Parse(p []byte) (*List, error) {
	c, err := Decode(p)
	if err != nil {
		return nil, err
	}
	return c.List()
}
