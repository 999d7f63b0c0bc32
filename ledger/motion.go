package ledger

import (
	"errors"
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
)

// labelMotion names motions in errors; they are not signed on their own.
const labelMotion ident.Label = "motion"

// MaxMotion is the size of an encoded motion: a draft, a stale successor and a request to leave.
const MaxMotion = 2*MaxCharter + 2*MaxSmall

var (
	// ErrUnwanted says that a member's operator does not want a step.
	ErrUnwanted = errors.New("this operator does not want the change")
	// ErrPostponed says that a change of the rules waits for the trash, or for an open request.
	ErrPostponed = errors.New("the change has to wait")
)

// Motion is a draft that a driver asks members to endorse, with its grounds.
type Motion struct {
	V     int64        `cbor:"v"`
	Draft Draft        `cbor:"draft"`
	Stale ident.Signed `cbor:"stale,omitzero"` // for a renewal: a successor whose mandate is over a day old
	Leave ident.Signed `cbor:"leave,omitzero"` // of the member that loses its vote, if it has asked for that
}

// Encode returns m's bytes, at most MaxMotion of them.
func (m Motion) Encode() ([]byte, error) {
	m.V = version
	p, err := wire.Encode(m)
	if err == nil && len(p) > MaxMotion {
		err = fmt.Errorf("encode %s: %w: %d bytes", labelMotion, ErrTooLarge, len(p))
	}
	return verified(p, err)
}

// ParseMotion checks the form of a motion. Nothing in it is verified: see CheckMotion.
func ParseMotion(p []byte) (Motion, error) {
	var m Motion
	err := parse(labelMotion, p, MaxMotion, &m)
	return verified(m, err)
}

// CheckMotion is CheckDraft that also verifies the grounds of a renewal. The request to leave is for VerifyLeave.
//
// SPEC: A renewal needs stale, a successor of the charter in force whose mandate is over a day old.
func (c Chain) CheckMotion(m Motion, now time.Time) (Charter, error) {
	next, err := c.CheckDraft(m.Draft, now)
	if err != nil || m.Draft.Step.Kind != StepRenew {
		return next, err
	}
	if m.Stale.IsZero() {
		return Charter{}, refuseStep("a renewal without a stale mandate")
	}
	stale, err := VerifyNextCharter(m.Stale, c.Current())
	if err != nil {
		return Charter{}, err
	}
	if !stale.ByMembers() || stale.FreshMandate(now) {
		return Charter{}, refuseStep("a renewal needs a mandate that is over a day old")
	}
	return verified(next, c.checkMandate(stale))
}

// After returns the members, holders and candidates after a step, in a charter without new vote keys.
func (c Chain) After(s Step) (Charter, error) { return c.Current().take(c.complete(s)) }
