package ledger

import (
	"slices"

	"holdfast/internal/ident"
)

// State is what a member knows of a segment. Shards of a segment are provisional
// until one member says SegmentCertified; they may go once Proven(n) members say
// SegmentUnknown.
type State int64

// The states of a segment.
const (
	SegmentUnknown   State = iota // not known here
	SegmentLocked                 // a lock is held on an entry that introduces it
	SegmentCertified              // a certified entry introduces it
)

// Segments is a member's answer about segments.
type Segments struct {
	V        int64           `cbor:"v"`
	Vault    ident.CID       `cbor:"vault"`
	Charter  ident.CID       `cbor:"charter"` // the newest it holds
	Nonce    [16]byte        `cbor:"nonce"`   // of who asks
	Operator ident.PublicKey `cbor:"operator"`
	Clock    int64           `cbor:"clock"`  // ms; 0 while the member doubts its clock
	States   []SegmentState  `cbor:"states"` // in the order asked
}

// SegmentState is what a member knows of one segment.
type SegmentState struct {
	Segment ident.CID `cbor:"s"`
	State   State     `cbor:"state"`
}

var segmentsFormat = answerFormat[Segments]{LabelSegments, MaxSegments}

func (a Segments) origin() (ident.CID, ident.PublicKey) { return a.Vault, a.Operator }

// SignSegments signs a with the member's vote key.
func SignSegments(vote ident.PrivateKey, a Segments) (ident.Signed, error) {
	a.V = version
	return segmentsFormat.sign(vote, a)
}

// VerifySegments checks that s is the answer of member m of ch to a question with a
// nonce about exactly the segments asked, in their order.
func VerifySegments(s ident.Signed, ch Charter, m Member, nonce [16]byte, asked []ident.CID) (Segments, error) {
	return segmentsFormat.verify(s, ch, m, func(a Segments) bool {
		return a.Nonce == nonce && slices.EqualFunc(a.States, asked, func(got SegmentState, want ident.CID) bool { return got.Segment == want })
	})
}

func (a Segments) validate() error {
	if !structure(a.Charter) || !validTime(a.Clock) || len(a.States) > MaxStates {
		return invalid(LabelSegments, "rule set, clock or number of segments")
	}
	for _, st := range a.States {
		if st.State < SegmentUnknown || st.State > SegmentCertified {
			return invalid(LabelSegments, "state %d", st.State)
		}
	}
	return nil
}
