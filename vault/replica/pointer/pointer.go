package pointer

import (
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/p2p"
)

// Limits of docs/spec/format.md, "Pointer".
const (
	MaxAddrs = 8
	maxText  = 4096
	maxAddr  = 300 // so that MaxAddrs of them fit
)

const (
	version             = 1
	prefix              = "holdfast1="
	label   ident.Label = "pointer"
)

// What can be wrong with a pointer.
var (
	ErrNone    = errors.New("no pointer was found")
	ErrForeign = errors.New("the pointer is not signed by the vault's owner")
	errForm    = errors.New("not a pointer")
)

// Pointer is a list of addresses. Its signature is unchecked until Verify.
type Pointer struct {
	Made  time.Time
	Addrs []string

	signed ident.Signed
}

type object struct {
	V     int64    `cbor:"v"`
	Made  int64    `cbor:"made"`
	Addrs []string `cbor:"addrs"`
}

// Sign makes a pointer to the first MaxAddrs different addresses.
func Sign(owner ident.PrivateKey, addrs []string, now time.Time) (Pointer, error) {
	o := object{V: version, Made: ledger.Millis(now)}
	for _, a := range addrs {
		if len(o.Addrs) < MaxAddrs && !slices.Contains(o.Addrs, a) {
			o.Addrs = append(o.Addrs, a)
		}
	}
	if err := o.check(); err != nil {
		return Pointer{}, err
	}
	p, err := wire.Encode(o)
	if err != nil {
		return Pointer{}, err
	}
	return Pointer{ledger.Time(o.Made), o.Addrs, owner.Sign(label, ident.CID{}, p)}, nil
}

func (o object) check() error {
	if len(o.Addrs) == 0 || len(o.Addrs) > MaxAddrs {
		return fmt.Errorf("%w: %d addresses, and 1 to %d are allowed", errForm, len(o.Addrs), MaxAddrs)
	}
	for _, a := range o.Addrs {
		if len(a) > maxAddr || p2p.CheckAddress(a) != nil {
			return fmt.Errorf("%w: %.80q is not a complete node address of at most %d bytes", errForm, a, maxAddr)
		}
	}
	return nil
}

// Verify returns ErrForeign unless the owner has signed the pointer.
func (p Pointer) Verify(owner ident.PublicKey) error {
	if p.signed.Verify(owner, label, ident.CID{}) != nil {
		return ErrForeign
	}
	return nil
}

// String returns the text to publish.
func (p Pointer) String() string {
	return prefix + base64.RawURLEncoding.EncodeToString(wire.MustEncode(p.signed))
}

// TXT returns the text as the quoted strings of one DNS record.
func (p Pointer) TXT() string {
	const most = 255 // bytes of one string
	var parts []string
	for part := range slices.Chunk([]byte(p.String()), most) {
		parts = append(parts, `"`+string(part)+`"`)
	}
	return strings.Join(parts, " ")
}

var token = regexp.MustCompile(prefix + `([A-Za-z0-9_-]+)`)

// In returns the well-formed pointers in a text, such as a web page, the newest first.
func In(text string) (all []Pointer) {
	for _, found := range token.FindAllStringSubmatch(text, -1) {
		if p, err := parse(found[1]); err == nil {
			all = append(all, p)
		}
	}
	slices.SortStableFunc(all, func(a, b Pointer) int { return b.Made.Compare(a.Made) })
	return all
}

func parse(text string) (Pointer, error) {
	if len(prefix)+len(text) > maxText {
		return Pointer{}, errForm
	}
	raw, err := base64.RawURLEncoding.Strict().DecodeString(text)
	if err != nil {
		return Pointer{}, err
	}
	var signed ident.Signed
	if err := wire.Decode(raw, &signed); err != nil {
		return Pointer{}, err
	}
	var o object
	if err := wire.DecodeVersion(signed.Object, version, &o); err != nil {
		return Pointer{}, err
	}
	return Pointer{ledger.Time(o.Made), o.Addrs, signed}, o.check()
}

// maxUsed is how many pointers of one place are followed.
const maxUsed = 4

// Addresses returns where the newest of some pointers lead. If the owner is known, only the
// owner's pointers count, and the error is ErrForeign if there is none.
func Addresses(found []Pointer, owner ident.PublicKey) (addrs []string, err error) {
	if !owner.IsZero() {
		found = slices.DeleteFunc(slices.Clone(found), func(p Pointer) bool { return p.Verify(owner) != nil })
	}
	if len(found) == 0 {
		return nil, ErrForeign
	}
	for _, p := range found[:min(len(found), maxUsed)] {
		addrs = append(addrs, p.Addrs...)
	}
	return addrs, nil
}
