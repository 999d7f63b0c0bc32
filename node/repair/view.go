package repair

import (
	"iter"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/p2p/notice/partial"
	"holdfast/placement"
)

// Custody is who holds what of one vault: a *custody.Map.
type Custody interface {
	Holders() []custody.Holder
	Held() []custody.Held
	All() iter.Seq[custody.Segment]
}

// View is all that a plan depends on, of one vault. It is only read.
type View struct {
	Custody Custody

	// Condition says how a holder is, by its number in Custody.
	Condition func(holder int) Condition

	// Missing lists the shards of a segment whose holders have lost them and have said
	// so, or have been found to lie about them; whatever the holder's condition. Nil: none
	// of any segment.
	Missing func(segment ident.CID) []int

	// Unproved lists those of the missing shards that count as lost only because their holder has
	// failed as a whole: it may still have them. Nil: none of any segment.
	Unproved func(segment ident.CID) []int

	// Withheld lists the shards of a segment that Me has tried to copy for long, and could
	// not. Those of holders that leave are rebuilt instead; one that goes back to its holder has to
	// be read whole. Nil: none of any segment.
	Withheld func(segment ident.CID) []int

	// Since says how long a row of a segment has been lost, or its holder to leave; of one that
	// is in danger, for which a silent holder is waited for less. Only a Judge asks for it. Nil:
	// for no time yet.
	Since func(s custody.Segment, row int, danger bool) time.Duration

	// Candidates are the nodes that may be given shards, with every operator that the
	// charter admits: one that is out of reach counts without space.
	Candidates []placement.Candidate

	// Partial says which shards are offered by holders that stay. Nil: none.
	Partial partial.Drains

	// Grace is how long a silent holder is waited for. A segment that can lose no more
	// than one shard more waits a tenth of it.
	Grace time.Duration

	// Prompt says that rows which have never had a holder wait neither for a second look nor for their zone.
	Prompt bool

	Me       ident.PublicKey // operator for whom the plan is made; zero: for all of them
	Stewards []Steward       // the vault's members
	Turn     time.Duration   // how long a steward waits for each that comes before it

	// Waited says how long a segment with so many live shards has made no progress, as far as it is
	// remembered. Nil: for ever.
	Waited func(segment ident.CID, live int) time.Duration

	// IllCoded reports whether the rows of a segment are known not to belong together:
	// none is rebuilt. Nil: of no segment.
	IllCoded func(segment ident.CID) bool

	// Busy reports whether a segment is being worked on, or was given up for a while.
	// Nil: none.
	Busy func(segment ident.CID) bool
}

// Condition is how a holder is. What is said of its silence is what several members have
// found: a view of one steward's own makes nothing lost.
type Condition struct {
	Silent  time.Duration // how long it has not answered; 0 if it answers, Forever if it does not come back
	Excused time.Duration // how much of that it had announced: nobody waits less for it where a segment is in danger
	Leaving bool          // its shards are to be moved elsewhere
	Removed bool          // the charter admits it no more: it is not waited for

	Unconfirmed bool // fewer members than it takes say that it is silent, because others do not answer
	Unreached   bool // Me does not reach it now; others do, if it is not silent
}

// Forever is the silence of a holder that does not come back.
const Forever = time.Duration(1<<63 - 1)

// Steward is a member of the vault.
type Steward struct {
	Operator ident.PublicKey
	Alive    bool
	Late     bool   // it would not complete a segment soon, so no other waits for it there
	Zone     string // of its node, in the form of Candidates; may be empty

	IgnoresPartial bool // its program is known to be too old for partial drains
}

// Task is what one steward is to do for one segment.
type Task struct {
	Segment custody.Segment
	To      []Place // rows to be rebuilt, or moved, and who gets them; at least one
	From    []Place // rows that are there, those to be asked first before the others; at least k with Spare, or the same rows as To in a move
	Sure    int     // so many of From, the first ones, are of holders that answer
	Spare   []Place // unproved rows of failed holders, where fewer than k others are there
	Others  []Place // rows to rebuild from in a move from a removed holder; at least k, or none
	Back    []int   // rows of To that go back to the node that has lost them
	Unread  []int   // rows of Back that could not be read from it
	Life    time.Duration
	Move    bool // the rows are copied from their holders; else rebuilt from any k
	Offered bool // it is a move for a partial drain

	part part
}

// Place is a row and a node.
type Place struct {
	Row  int
	Node ident.PublicKey
}

// Outlook counts what a plan has seen, whoever is to do it.
type Outlook struct {
	Segments int // of the vault
	Damaged  int // have fewer shards than they should, of holders in grace too
	Waiting  int // of these, lack only shards of holders that are waited for
	NoRoom   int // lack shards, or have some to move, for which no operator has room
	Lost     int // have fewer than k
	Leaving  int // have shards to move
	Offered  int // are whole, and have shards that a partial drain offers
}
