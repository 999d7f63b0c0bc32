package charters

import "time"

// A stolen device chooses the size of its entries, and a liar which of them a member lacks. No fixed
// time is enough to pass them on over every line. A long one would let a liar delay every change,
// so it grows only when a round has failed.
//
// SPEC: Fetching and supplying starts may each take 2 minutes, and four times as long after each failed round, up to 128.

// transferLimit returns how long entries may take to travel in a round of a change.
func (chg *Changer) transferLimit(round int) time.Duration { return chg.TransferLimit << (2 * round) }

// newcomerLimit returns how long a new member may take to receive the ledger. No change goes on
// without it, so nothing is gained by giving up early. One that falls silent fails sooner.
func (chg *Changer) newcomerLimit() time.Duration { return chg.transferLimit(maxRounds - 1) }
