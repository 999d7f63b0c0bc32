package driver

import (
	"context"
	"log/slog"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
)

// Driver speaks to the members of one vault. It is used by one goroutine at a time.
type Driver struct {
	Ledger
	Memory *Memory
	Log    *slog.Logger
}

func (drv Driver) vault() ident.CID { return drv.Charter().ID() }

// Ledger is the driver's own verified copy of the vault's ledger, and its way to the members. A driver calls
// it from one goroutine for each member. Heights are from 1 to that of the lane, unless a method says otherwise.
type Ledger interface {
	// Chain returns the charters up to the one in force.
	Chain() ledger.Chain
	// Charter returns the charter in force, with the members whose votes count.
	Charter() ledger.Charter

	// Lanes returns the lanes that have entries.
	Lanes() []ident.PublicKey
	// Height returns that of a lane's head; 0 for none.
	Height(lane ident.PublicKey) int64
	// EntryAt returns the entry at any height; zero for none.
	EntryAt(lane ident.PublicKey, height int64) ident.CID
	// Link returns an encoded link with its certificate, and the body. One that brought a charter into force has its acks.
	Link(ctx context.Context, lane ident.PublicKey, height int64) (link, body []byte, err error)
	// HasCertificate reports whether an entry is here, with a certificate of at least that attempt.
	HasCertificate(ledger.LaneStart) bool
	// HasBody reports whether Link needs no member for the body.
	HasBody(lane ident.PublicKey, height int64) bool

	// Member returns the way to a member.
	Member(ledger.Member) Peer
	// BodyFirstOf fetches a body, and asks a certain member first.
	BodyFirstOf(ctx context.Context, body ident.CID, m ledger.Member) ([]byte, error)
	// Patience adds what is known of slow and absent members to a wait for votes.
	Patience(poll.Wait) poll.Wait
	// Now returns a time that an honest member's clock has reached.
	Now() time.Time
	// NoteRefusal is told of an entry that has found too few votes.
	NoteRefusal(e ledger.Entry, why error)
}

// Peer is what a driver asks of a member.
type Peer interface {
	ledgerrpc.Reader
	ledgerrpc.Voter
	ledgerrpc.Witness
}
