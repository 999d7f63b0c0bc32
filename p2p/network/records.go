package network

import (
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

const version = 1

// MaxRecord limits the object of one record.
const MaxRecord = 32 << 10

// kind is both the field `kind` of a record and the label of its signature.
type kind = ident.Label

const (
	kindFounding  kind = "network-founding"
	kindAdmission kind = "network-admission"
	kindClaim     kind = "network-claim"
	kindVote      kind = "network-vote"
	kindDeparture kind = "network-departure"

	labelRequest ident.Label = "network-request"
	labelOwner   ident.Label = "network-owner"
)

// Refusals that callers tell apart.
var (
	ErrRecord    = errors.New("a record of the network is malformed or forged")
	ErrForeign   = errors.New("it belongs to another network")
	ErrFull      = errkind.New(errkind.NodeFull, "the list of participants has no room for that")
	ErrStranger  = errkind.New(errkind.Outsider, "not a participant of this network")
	ErrRemoved   = errkind.New(errkind.Outsider, "removed from this network")
	ErrDeparted  = errkind.New(errkind.Outsider, "this operator is leaving the network")
	ErrAmbiguous = errkind.New(errkind.Invalid, "several participants have that name")
	ErrLast      = errkind.New(errkind.Invalid, "the last operator of a network cannot be removed")
	ErrName      = errkind.New(errkind.Invalid, "a name must have 1 to 64 bytes of printable text")
)

type founding struct {
	V    int64           `cbor:"v"`
	Kind kind            `cbor:"kind"`
	Cert ident.Signed    `cbor:"cert"`
	Pass ident.PublicKey `cbor:"pass"`
	Time int64           `cbor:"time"`
}

type admission struct {
	V        int64           `cbor:"v"`
	Kind     kind            `cbor:"kind"`
	Operator ident.PublicKey `cbor:"operator"`
	Node     ident.PublicKey `cbor:"node"`
	Request  ident.Signed    `cbor:"request"`
	Quota    int64           `cbor:"quota,omitempty"`
	Time     int64           `cbor:"time"`
}

type claim struct {
	V           int64           `cbor:"v"`
	Kind        kind            `cbor:"kind"`
	Participant ident.PublicKey `cbor:"participant"`
	Pass        ident.PublicKey `cbor:"pass"`
	Owner       ident.PublicKey `cbor:"owner"`
	Consent     ident.Signature `cbor:"consent"`
}

type vote struct {
	V        int64           `cbor:"v"`
	Kind     kind            `cbor:"kind"`
	Operator ident.PublicKey `cbor:"operator"`
	Node     ident.PublicKey `cbor:"node"`
	Target   ident.PublicKey `cbor:"target"`
	Counter  int64           `cbor:"counter"`
	Remove   bool            `cbor:"remove"`
	Keep     []ident.CID     `cbor:"keep,omitempty"`
}

type departure struct {
	V        int64           `cbor:"v"`
	Kind     kind            `cbor:"kind"`
	Operator ident.PublicKey `cbor:"operator"`
	Node     ident.PublicKey `cbor:"node"`
	Counter  int64           `cbor:"counter"`
	Leaving  bool            `cbor:"leaving"`
}

// Found signs the first record of a network, and returns its list. The network has the name
// that stands in the node's certificate.
func Found(node ident.PrivateKey, cert ident.Signed, pass ident.PublicKey, now time.Time) (*List, error) {
	signed, err := sign(node, kindFounding, ident.CID{}, founding{version, kindFounding, cert, pass, ledger.Millis(now)})
	if err != nil {
		return nil, err
	}
	return begin(signed)
}

// SignClaim says that the vaults of an owner are a participant's.
func SignClaim(network ident.CID, participant ident.PublicKey, pass, owner ident.PrivateKey) (ident.Signed, error) {
	consent := owner.Sign(labelOwner, network, participant.Bytes()).Signature
	return sign(pass, kindClaim, network, claim{version, kindClaim, participant, pass.Public(), owner.Public(), consent})
}

func sign[T any](key ident.PrivateKey, label ident.Label, network ident.CID, record T) (ident.Signed, error) {
	p, err := wire.Encode(record)
	if err != nil {
		return ident.Signed{}, fmt.Errorf("sign %s: %w", label, err)
	}
	return key.Sign(label, network, p), nil
}

// CheckName says whether a participant may have a name.
func CheckName(name string) error {
	if name == "" || len(name) > ledger.MaxName || !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl) {
		return fmt.Errorf("%w: %.80q", ErrName, name)
	}
	return nil
}
