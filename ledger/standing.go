package ledger

import (
	"slices"

	"holdfast/internal/ident"
)

// ReleaseState is what a member knows of a release.
type ReleaseState int64

// The states of a release. Shards go to the trash, and from there, only while
// Proven(n) members say ReleaseCertified.
const (
	ReleaseUnknown   ReleaseState = iota // not known here
	ReleaseConsented                     // consented to here, and no certificate is
	ReleaseCertified                     // its certificate is here
	ReleaseUndone                        // this member has taken it back, or holds the certificate of a quorum that has
)

// Standing is a member's answer about releases.
type Standing struct {
	V        int64             `cbor:"v"`
	Vault    ident.CID         `cbor:"vault"`
	Charter  ident.CID         `cbor:"charter"` // the newest in force here
	Nonce    [16]byte          `cbor:"nonce"`   // of who asks
	Operator ident.PublicKey   `cbor:"operator"`
	Clock    int64             `cbor:"clock"`  // ms
	States   []ReleaseStanding `cbor:"states"` // in the order asked
}

// ReleaseStanding is what a member knows of one release.
type ReleaseStanding struct {
	Release ident.CID    `cbor:"r"`
	State   ReleaseState `cbor:"state"`
	// Until, of one that is certified, is when this member stops taking it back, ms on
	// its clock. Once Proven(n) members are past it, no quorum can take it back any more.
	Until int64 `cbor:"until"`
}

var standingFormat = answerFormat[Standing]{LabelStanding, MaxStanding}

func (a Standing) origin() (ident.CID, ident.PublicKey) { return a.Vault, a.Operator }

// SignStanding signs a with the member's vote key.
func SignStanding(vote ident.PrivateKey, a Standing) (ident.Signed, error) {
	a.V = version
	return standingFormat.sign(vote, a)
}

// VerifyStanding checks that s is the answer of member m of ch to a question with a
// nonce about exactly the releases asked, in their order. The charter that it names
// may be newer than ch.
func VerifyStanding(s ident.Signed, ch Charter, m Member, nonce [16]byte, asked []ident.CID) (Standing, error) {
	return standingFormat.verify(s, ch, m, func(a Standing) bool {
		return a.Nonce == nonce && slices.EqualFunc(a.States, asked, func(got ReleaseStanding, want ident.CID) bool { return got.Release == want })
	})
}

func (a Standing) validate() error {
	if !structure(a.Charter) || !validTime(a.Clock) || len(a.States) > MaxStates {
		return invalid(LabelStanding, "rule set, clock or number of deletions")
	}
	for _, st := range a.States {
		certified := st.State == ReleaseCertified
		if st.State < ReleaseUnknown || st.State > ReleaseUndone || !validTime(st.Until) || st.Until != 0 && !certified {
			return invalid(LabelStanding, "state %d until %d", st.State, st.Until)
		}
	}
	return nil
}
