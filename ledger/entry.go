package ledger

import (
	"cmp"
	"errors"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
)

// Kind says what an entry does.
type Kind string

// The kinds of this version. Snapshots and holds stand in a device's lane, the others in the
// owner's.
const (
	KindSnapshot Kind = "snapshot"
	KindEnrol    Kind = "enrol"
	KindRevoke   Kind = "revoke"
	KindCharter  Kind = "charter"
	KindRescue   Kind = "rescue" // a charter that is decided without the members that have lost their votes
	KindHold     Kind = "hold"
	KindMandate  Kind = "mandate" // a charter that the members have made, signed by one of them
)

func (k Kind) valid() bool {
	switch k {
	case KindSnapshot, KindEnrol, KindRevoke, KindCharter, KindRescue, KindHold, KindMandate:
		return true
	}
	return false
}

// OfDevice reports whether entries of a kind stand in a device's lane.
func (k Kind) OfDevice() bool { return k == KindSnapshot || k == KindHold }

// Succeeds reports whether entries of a kind bring a successor of the charter.
func (k Kind) Succeeds() bool { return k == KindCharter || k == KindRescue || k == KindMandate }

// version is that of an entry of a kind: what readers of version 1 must not ignore is
// another one.
func (k Kind) version() int64 {
	switch k {
	case KindRescue:
		return 2
	case KindHold:
		return 3
	case KindMandate:
		return 4
	}
	return version
}

// Entry is one link of a lane.
type Entry struct {
	V       int64           `cbor:"v"`
	Vault   ident.CID       `cbor:"vault"`
	Charter ident.CID       `cbor:"charter"` // in force when it was made
	Lane    ident.PublicKey `cbor:"lane"`
	Height  int64           `cbor:"height"`          // 1 for the first
	Prev    ident.CID       `cbor:"prev,omitzero"`   // entry at Height-1
	Kind    Kind            `cbor:"kind"`            //
	Source  [16]byte        `cbor:"source,omitzero"` // of a snapshot: what it is a snapshot of
	Body    ident.CID       `cbor:"body"`
	Clock   int64           `cbor:"clock"` // ms, the device's; no vote depends on it

	// Lost are, for a rescue, the operators whose members have lost their votes, sorted.
	Lost []ident.PublicKey `cbor:"lost,omitempty"`
	// Reads is the newest version of the charter that the writer's program reads; 0 if it does not say.
	Reads int64 `cbor:"reads,omitempty"`
	// Signer is, for a mandate, the vote key of the member that has signed in the owner's place.
	Signer ident.PublicKey `cbor:"signer,omitzero" since:"4"`
	// Hold is what an entry of that kind says. Its encoded form is holdEntry.
	Hold Hold `cbor:"-"`

	cid ident.CID
}

// SignEntry signs e with its lane's key, which is filled in.
func SignEntry(lane ident.PrivateKey, e Entry) (ident.Signed, error) {
	return LaneWriter(lane).SignEntry(e)
}

// VerifyEntry checks form and signature, the latter by the lane's key inside.
// Whether that key may add to the vault is not decided here. An entry of kind mandate is
// checked by its Signer, who can be anybody: only a certificate or ReadEffect vouches for it.
func VerifyEntry(s ident.Signed) (Entry, error) {
	e, err := ParseEntry(s)
	if err != nil {
		return Entry{}, err
	}
	return verified(e, check(s, cmp.Or(e.Signer, e.Lane), LabelEntry, e.Vault))
}

// ReadEntry reads an entry that has been verified before. It verifies no signature, and
// is for what a member keeps itself.
func ReadEntry(s ident.Signed) (Entry, error) {
	var e Entry
	if err := e.parse(s); err != nil {
		return Entry{}, err
	}
	return e, nil
}

// parse reads an entry of any version that is known.
func (e *Entry) parse(s ident.Signed) error {
	err := parse(LabelEntry, s.Object, MaxEntry, e)
	if errors.Is(err, ErrVersion) {
		var h holdEntry
		switch {
		case wire.DecodeVersion(s.Object, uint64(KindRescue.version()), e) == nil && e.Kind == KindRescue:
			err = nil
		case wire.DecodeVersion(s.Object, uint64(KindMandate.version()), e) == nil && e.Kind == KindMandate:
			err = nil
		case wire.DecodeVersion(s.Object, uint64(KindHold.version()), &h) == nil && h.Kind == KindHold:
			*e, err = h.Entry, nil
			e.Hold = h.Hold
		}
	}
	e.cid = s.CID()
	return err
}

// ParseEntry checks form only: it is for an entry whose signature was verified when it
// came, and which is the one that a certificate or a hash names.
func ParseEntry(s ident.Signed) (Entry, error) {
	var e Entry
	if err := e.parse(s); err != nil {
		return Entry{}, err
	}
	return verified(e, e.validate())
}

// CID returns the name of an entry that VerifyEntry has returned. The first digits
// of its Hex are what people call a snapshot.
func (e Entry) CID() ident.CID { return e.cid }

// Recalled returns an entry that was verified before and is read from a cache, with the name that it had then.
func (e Entry) Recalled(name ident.CID) Entry {
	e.cid = name
	return e
}

func (e Entry) validate() error {
	const what = LabelEntry
	switch {
	case !structure(e.Vault) || !structure(e.Charter) || !structure(e.Body):
		return invalid(what, "vault, rule set or body has a missing or invalid CID")
	case e.Height < 1:
		return invalid(what, "height %d", e.Height)
	// SPEC: entry at height-1; absent at 1
	case (e.Height == 1) != e.Prev.IsZero() || !e.Prev.IsZero() && !structure(e.Prev):
		return invalid(what, "prev does not fit height %d", e.Height)
	case !e.Kind.valid():
		return invalid(what, "kind %.20q is not known", string(e.Kind))
	case e.V != e.Kind.version():
		return invalid(what, "version %d of kind %s", e.V, e.Kind)
	case (e.Kind == KindRescue) != (len(e.Lost) > 0) || !ascending(e.Lost, func(k ident.PublicKey) ident.PublicKey { return k }):
		return invalid(what, "%d members without votes in an entry of kind %s", len(e.Lost), e.Kind)
	case (e.Kind == KindMandate) == e.Signer.IsZero():
		return invalid(what, "only an entry of kind %s has a signer, and needs one", KindMandate)
	case e.Kind != KindSnapshot && e.Source != [16]byte{}:
		return invalid(what, "a source in an entry of kind %s", e.Kind)
	case !validTime(e.Clock):
		return invalid(what, "clock %d", e.Clock)
	case e.Kind == KindHold:
		return e.Hold.validate()
	}
	return nil
}
