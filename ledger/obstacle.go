package ledger

import (
	"errors"
	"time"

	"holdfast/internal/ident"
)

// ObstacleKind says what holds back a step that is due.
type ObstacleKind string

// The kinds of obstacles.
const (
	AwaitsRequest   ObstacleKind = "request"   // the step would void an open request
	AwaitsTrash     ObstacleKind = "trash"     // the new members could not undo a deletion
	AwaitsAbsence   ObstacleKind = "absence"   // the member has not been absent for long enough
	AwaitsOperators ObstacleKind = "operators" // too few members want the step
	AwaitsQuorum    ObstacleKind = "quorum"    // too few members answer
	AwaitsLimit     ObstacleKind = "limit"     // the members have made as many charters as they may
	AwaitsZone      ObstacleKind = "zone"      // the candidate's zone would have too many votes
	AwaitsCandidate ObstacleKind = "candidate" // the server does not answer, or takes no vote yet
	AwaitsSecond    ObstacleKind = "second"    // one more vote alone would only raise the quorum
	AwaitsMember    ObstacleKind = "member"    // the quorum must not rise while a member is missing
	AwaitsNewcomer  ObstacleKind = "newcomer"  // too few operators would be left
)

// Obstacle is the refusal of a step that is due, and that will be possible once something else has happened.
type Obstacle struct {
	Kind  ObstacleKind
	By    ident.PublicKey // the operator of the candidate or member that is meant; zero for none
	Until time.Time       // when it ends by itself; zero if that is unknown
	Err   error           // the refusal
}

func (o *Obstacle) Error() string { return o.Err.Error() }

// Unwrap returns the refusal.
func (o *Obstacle) Unwrap() error { return o.Err }

// ObstacleOf returns the obstacle in a refusal; false if the step is not due at all.
func ObstacleOf(err error) (*Obstacle, bool) { return errors.AsType[*Obstacle](err) }
