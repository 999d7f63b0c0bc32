package ledger

import (
	"encoding/binary"
	"fmt"
	"time"

	"holdfast/internal/ident"
)

// longestTurn is how long a turn lasts, unless the vault replaces absent members very soon.
const longestTurn = 15 * time.Minute

// Turn is a time in which one member may drive a succession.
type Turn struct {
	Driver     Member
	Attempt    int64 // the only one at which the driver may ask for reports and votes
	Start, End time.Time
}

// Turn returns the turn at a time. A charter that does not follow has only the zero value.
//
// SPEC: A turn lasts 15 minutes, or a fifth of absent if that is shorter.
func (c Charter) Turn(now time.Time) Turn {
	if !c.Follows() || Millis(now) < 0 {
		return Turn{}
	}
	length := min(longestTurn, c.AbsentAfter()/5).Milliseconds()
	number := Millis(now) / length
	// Vaults with the same members have different drivers, who share the work.
	hash := c.ID().Hash()
	offset := int64(binary.BigEndian.Uint16(hash[:]))
	members := c.entire().Members
	start := number * length
	return Turn{Driver: members[(number+offset)%int64(len(members))], Attempt: start, Start: Time(start), End: Time(start + length)}
}

// NextTurn returns an operator's turn that is running at a time, or else its next one.
func (c Charter) NextTurn(operator ident.PublicKey, now time.Time) (Turn, bool) {
	t := c.Turn(now)
	for range c.Members {
		if t.Attempt > 0 && t.Driver.Operator == operator {
			return t, true
		}
		t = c.Turn(t.End)
	}
	return Turn{}, false
}

// checkDriver holds that a member interrupts the owner's lane once in a rotation at most.
//
// SPEC: A driver's only attempt is the first millisecond of its turn.
func (c Charter) checkDriver(what ident.Label, at Place, signer ident.PublicKey) error {
	if at.Charter != c.cid { // the driver, or this member, has missed a successor
		return fmt.Errorf("%w: %s", ErrCharter, at.Charter)
	}
	if err := at.under(c, what); err != nil {
		return err
	}
	t := c.Turn(Time(min(at.Attempt, MaxAttempt)))
	opensTurn := at.Attempt > FreeAttempts && at.Attempt == t.Attempt
	if at.Lane != c.Owner || !opensTurn || t.Driver.Vote != signer {
		return refuseDriver(what, "%v is not its turn", at)
	}
	return nil
}
