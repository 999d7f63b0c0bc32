package followrpc

import (
	"holdfast/internal/ident"
	"holdfast/ledger"
)

// MaxDue is how many due steps a node tells.
const MaxDue = 64

// DueStep is a step that a member wants, with what holds it back. It is that member's unsigned word, and only for people.
type DueStep struct {
	Kind ledger.StepKind `cbor:"kind"`
	// Operator is the one that the step admits, moves, seats or takes out.
	Operator ident.PublicKey `cbor:"operator"`

	// Obstacle is empty if none is known, and the step is made in one of the next turns.
	Obstacle ledger.ObstacleKind `cbor:"obstacle,omitempty"`
	By       ident.PublicKey     `cbor:"by,omitzero"`     // the operator of the candidate or member that holds it back
	Until    int64               `cbor:"until,omitempty"` // ms: when the obstacle ends by itself; 0 if that is unknown

	Vaults int `cbor:"vaults"` // in which it is so
}

// maxKind is longer than the name of any kind of step or obstacle.
const maxKind = 16

// dueSteps is the answer's part.
type dueSteps struct {
	Steps []DueStep `cbor:"steps,omitempty"`
}

// valid reports whether an answer is within bounds. A later release may have further kinds.
func (d dueSteps) valid() bool {
	for _, s := range d.Steps {
		isNamed := len(s.Kind) <= maxKind && len(s.Obstacle) <= maxKind
		isTime := s.Until >= 0 && s.Until <= ledger.Never
		isCount := s.Vaults >= 1 && s.Vaults <= maxAdmissions
		if !isNamed || !isTime || !isCount {
			return false
		}
	}
	return len(d.Steps) <= MaxDue
}
