package ledger

import "holdfast/internal/ident"

// Attempt is how a lane's writer asks a member for a report: to promise that it votes
// and acknowledges nothing at a place's height below the place's attempt, and to say
// which certificate it holds there.
type Attempt struct {
	V int64 `cbor:"v"`
	Place
	Signer ident.PublicKey `cbor:"signer,omitzero"` // the vote key of a member that drives a succession
}

// SignAttempt signs a with its lane's key, which is filled in.
func SignAttempt(lane ident.PrivateKey, a Attempt) (ident.Signed, error) {
	return LaneWriter(lane).SignAttempt(a)
}

// VerifyAttempt checks form and signature, the latter by the lane's key inside. That
// the charter is in force is for the member to judge.
func VerifyAttempt(s ident.Signed) (Attempt, error) { return Charter{}.VerifyAttempt(s) }

// VerifyAttempt is the function of that name, and also accepts the member of c whose turn the attempt begins.
func (c Charter) VerifyAttempt(s ident.Signed) (Attempt, error) {
	a, err := ParseAttempt(s)
	if err != nil {
		return Attempt{}, err
	}
	return verified(a, c.checkWriter(s, LabelAttempt, a.Place, a.Signer))
}

// ParseAttempt checks form only.
func ParseAttempt(s ident.Signed) (Attempt, error) {
	var a Attempt
	if err := parse(LabelAttempt, s.Object, MaxSmall, &a); err != nil {
		return Attempt{}, err
	}
	return verified(a, a.validate())
}

func (a Attempt) validate() error {
	// SPEC: attempt, at least 1
	if a.Attempt < 1 {
		return invalid(LabelAttempt, "attempt %d", a.Attempt)
	}
	return a.Place.validate(LabelAttempt)
}
