package tablestore

import (
	"context"
	"errors"
	"time"

	"holdfast/bucket/journal"
	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/store/logs"
)

// Refusals of a Ledger. Any other error of Commit leaves open whether the entry becomes final later.
var (
	// ErrOvertaken says that the lane's newest commit is not the one that the draft follows. Nothing was offered.
	ErrOvertaken = errors.New("another commit of this lane came first")
	// ErrReleased says that a segment which the draft needs is being deleted. The entry will never be final.
	ErrReleased = errors.New("a segment that the commit needs is being deleted")
)

// Ledger is the vault, as far as a table needs it. It is safe for concurrent use, and only Commit and
// Hold wait for another command of this machine.
type Ledger interface {
	// Sync asks the members, and returns the state that they show.
	Sync(ctx context.Context) (Standing, error)
	// Manifest returns what a commit's device has signed and sealed in it.
	Manifest(ctx context.Context, entry ident.CID) ([]byte, error)
	// Seats chooses a holder for each row of the vault's code. It keeps those of before that are usable, and
	// those that are not but have no substitute. A row that no node can take has the zero Seat.
	Seats(ctx context.Context, before []Seat) ([]Seat, error)
	// Logs returns a node's logs. It does not dial.
	Logs(node ident.PublicKey) logs.Holder
	// ReadRow fills dst with verified bytes of one row of a committed segment, and rebuilds them if its holder is slow or gone.
	ReadRow(ctx context.Context, segment ident.CID, row int, offset int64, dst []byte) error
	// Commit collects the receipts and makes the entry final.
	Commit(ctx context.Context, d Draft) (Commit, error)
	// Hold keeps a commit until a time.
	Hold(ctx context.Context, entry ident.CID, until time.Time, strict bool) error
	// Now is this machine's time, corrected by the members' clocks.
	Now() time.Time
}

// Commits is the part of a Ledger that reading what is committed needs.
type Commits interface {
	Sync(ctx context.Context) (Standing, error)
	Manifest(ctx context.Context, entry ident.CID) ([]byte, error)
	ReadRow(ctx context.Context, segment ident.CID, row int, offset int64, dst []byte) error
}

// UnprovenReader is a Ledger or Commits that can also read ranges without their proofs, which costs less.
type UnprovenReader interface {
	// ReadUnproven fills dst with what the row's holder sends, and asks no other. It calls late at most once, if the holder is slow.
	ReadUnproven(ctx context.Context, segment ident.CID, row int, offset int64, dst []byte, late func()) error
	// Confirm compares such bytes with proved ones. If they differ, it reports the holder, and demands proofs of it from then on.
	Confirm(ctx context.Context, segment ident.CID, row int, offset int64, got []byte)
}

// Nearby is an UnprovenReader that knows which holders run on this machine.
type Nearby interface {
	// IsNear never waits. It is false for a segment that was not looked for yet.
	IsNear(segment ident.CID, row int) bool
}

// Zoned is a Ledger that knows where the holders are.
type Zoned interface {
	// Zone returns that of a seat as of the last call of Seats, or "". It never waits.
	Zone(seat Seat) string
}

// Standing is what the members show at one moment.
type Standing struct {
	Terms
	Proven  bool     // no entry that was final before the question can be hidden
	Commits []Commit // of all devices that may write buckets or once could, by lane and height
}

// Terms is what the charter in force and this device's keys say.
type Terms struct {
	Vault      ident.CID
	Charter    int64 // its number
	Owner      ident.PublicKey
	Code       erasure.Code
	Faults     int               // f
	Members    []Seat            // they keep what seats hand over
	Quorum     int               // of the Members
	Admitted   []ident.PublicKey // operators, those of the members included
	Recipient  seal.Recipient
	Identities []seal.Identity
	Keys       seal.Keys
	Retention  time.Duration
	Strict     time.Duration // how far ahead a strict hold may end
	LongPast   bool          // the opening state of each month is needed
	OwnStore   bool          // see table.State
}

// Seat is the holder of one row.
type Seat = journal.Seat

// Commit is a certified entry of a table.
type Commit struct {
	Entry    ident.CID
	Lane     ident.PublicKey
	Height   int64
	Time     time.Time // certified
	Released bool

	HeldUntil time.Time // the end of its longest hold, which may have passed; zero if it never had one
}

// Draft is a commit whose new segments are with their holders.
type Draft struct {
	After    ident.CID // the lane's newest commit; zero if it has none
	Nonce    [16]byte
	Closed   []Closed
	Needs    []ident.CID // committed segments of any lane that it refers to
	Manifest []byte
	Aside    bool // it is no newer state of the table, so it lets no other commit expire
}

// Closed is a new segment.
type Closed struct {
	Descriptor []byte
	Nodes      []ident.PublicKey // that have each row; zero for none
}
