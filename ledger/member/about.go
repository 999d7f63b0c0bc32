package member

import (
	"encoding/binary"
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
)

// What the database knows of a vault as a whole, besides its buckets.
const (
	aboutCharter   = "charter"   // the first charter, as signed
	aboutAccepted  = "accepted"  // ms, the time in the acceptance
	aboutEntries   = "entries"   // number of certified entries
	aboutForgotten = "forgotten" // vote key whose locks were lost
	aboutLoss      = "loss"      // ms, when this store last found that it had lost what it knew; may be undated
	aboutSeated    = "seated"    // number of the first charter since then that named a usable key of this store
	aboutFrozen    = "frozen"    // charter that makes room for its successor
	aboutPinned    = "pinned"    // charter that is frozen for a rescue, see pinned.go
	aboutMandate   = "mandate"   // the members' successor that it is frozen for, see mandate.go
	aboutTurn      = "turn"      // attempt of the last turn that this member has taken under the charter in force
	aboutLeave     = "leave "    // followed by an operator: its request to give up its vote
	aboutBarred    = "barred"    // the operators that get no endorsements, see barred.go
	aboutReplaced  = "replaced " // followed by an entry: its certificate, see replaced.go
	aboutDisplaced = "displaced" // followed by an entry and a release: numbers, see displaced.go
	aboutFrozenAt  = "frozen at" // ms, since when; undated if the clock was in doubt
	aboutUndated   = "undated"   // 1 while undo deadlines or requests wait for a trusted clock, see thaw.go
	aboutDisowned  = "disowned"  // ms, no earlier than when it last let holders drop a segment, see clockdoubt.go
	aboutRevived   = "revived"   // number of changes that may make a released snapshot count again, see live.go
	aboutClosed    = "closed"    // sequence up to which no release is left to close, see finished.go
	aboutIdle      = "idle"      // how often in a row SweepVaults has found nothing in it
	aboutSights    = "sights"    // ms, since when it is noted how long a later placement counts
	aboutContact   = "contact"   // ms, when it last caught up with moves, see contact.go
	aboutInTouch   = "in touch"  // ms, since when it has done so without a long break
	aboutBytes     = "bytes "    // followed by a lane: what its entries have taken, see bytes.go
	aboutSize      = "size"      // bytes of the ledger, see room.go
	aboutCapped    = "capped"    // 1 if the node's capacity binds the ledger, see account.capacity
	aboutSpent     = "spent "    // followed by a use: bytes of its part of the share
	aboutPacks     = "packs"     // number of the last pack, see packing.go
	aboutMoves     = "moves"     // names the order of the moves; absent until who holds what is filled in
)

func (x index) putCharter(s ident.Signed) error {
	p, err := wire.Encode(s)
	if err != nil {
		return err
	}
	return x.put(aboutBucket, []byte(aboutCharter), p)
}

func (x index) charter() (ident.Signed, error) {
	var s ident.Signed
	if err := wire.Decode(x.get(aboutBucket, []byte(aboutCharter)), &s); err != nil {
		return ident.Signed{}, fmt.Errorf("read rule set: %w", err)
	}
	return s, nil
}

func (x index) number(name string) int64 {
	p := x.get(aboutBucket, []byte(name))
	if len(p) != 8 {
		return 0
	}
	return int64(binary.BigEndian.Uint64(p))
}

func (x index) putNumber(name string, n int64) error {
	return x.put(aboutBucket, []byte(name), number(n))
}

// forgottenKey returns the vote key whose locks were lost, none if none were.
func (x index) forgottenKey() ident.PublicKey {
	key, err := ident.PublicKeyFromBytes(x.get(aboutBucket, []byte(aboutForgotten)))
	if err != nil {
		return ident.PublicKey{}
	}
	return key
}

// putForgotten notes that the votes under a key were lost, and when that was found. Now may be undated.
func (x index) putForgotten(vote ident.PublicKey, now int64) error {
	return errors.Join(x.putNumber(aboutLoss, now), x.putNumber(aboutSeated, 0), x.put(aboutBucket, []byte(aboutForgotten), vote.Bytes()))
}
