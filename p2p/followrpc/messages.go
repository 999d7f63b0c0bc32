package followrpc

import (
	"context"
	"errors"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/rpc"
)

// Protocol is the name under which streams are opened and served.
const Protocol = "follow/1"

const (
	verbAdmissions = "admissions"
	verbPrepare    = "prepare"
	verbChanged    = "changed"
	verbLeave      = "leave"
	verbDue        = "due"

	maxAdmissions = 4 << 20 // bytes of the answer's part
)

// MaxCircles is how many circles a node tells.
const MaxCircles = 64

// The refusals.
var (
	ErrNoLedger  = errors.New("the node does not keep that vault's ledger")
	ErrPulling   = errors.New("the node has not pulled the whole ledger yet")
	ErrUnwilling = errors.New("the node takes no vote now")
	ErrNotKept   = errors.New("the request to leave was not stored")
)

// refusals is the table of docs/spec/protocol.md.
var refusals = rpc.NewRefusals(
	rpc.Row{Number: 10, Err: ErrNoLedger},
	rpc.Row{Number: 11, Err: ErrPulling},
	rpc.Row{Number: 12, Err: ErrUnwilling, Explain: true},
	rpc.Row{Number: 13, Err: ErrNotKept, Explain: true},
)

// Backend is a node's side of the protocol. It is safe for concurrent use.
type Backend interface {
	// Admissions returns the operator's decisions, and with circles those of the node's vaults.
	Admissions(ctx context.Context, circles bool) Admissions
	// Prepare returns nil once the node has as much of a ledger as the peer, and would take a vote.
	Prepare(ctx context.Context, peer ident.PublicKey, p Progress) error
	// Changed is told that the admissions of a peer's operator have changed.
	Changed(peer ident.PublicKey)
	// Leave stores a member's request to give up its vote.
	Leave(ctx context.Context, vault ident.CID, request ident.Signed) error
	// Due returns at most MaxDue steps that are due in a vault; for the zero value, in all of the node's vaults.
	Due(vault ident.CID) []DueStep
}

// Progress says how far a member's ledger of a vault is.
type Progress struct {
	Vault   ident.CID `cbor:"vault"`
	Charter int64     `cbor:"charter"` // the number of the one in force
	Entries int64     `cbor:"entries"` // the sum of the lanes' heights
}

// Admissions is what an operator has decided about others.
type Admissions struct {
	Admitted []ledger.Server   `cbor:"admitted,omitempty"`
	Expelled []ident.PublicKey `cbor:"expelled,omitempty"` // operators
	Circles  []Circle          `cbor:"circles,omitempty"`
}

// Admits reports whether the operator has admitted a server.
func (a Admissions) Admits(s ledger.Server) bool { return slices.ContainsFunc(a.Admitted, s.Same) }

// Circle stands for the following vaults that have the same members and candidates.
type Circle struct {
	Endorsers  []ledger.Server   `cbor:"endorsers"` // the members of the newer base
	Quorum     int               `cbor:"quorum"`
	Candidates []ledger.Server   `cbor:"candidates,omitempty"`
	Unseated   []ident.PublicKey `cbor:"unseated,omitempty"` // operators of candidates that have had a vote
	Declined   []ident.PublicKey `cbor:"declined,omitempty"`
	Removed    []ident.PublicKey `cbor:"removed,omitempty"` // holders that the network's list has removed
	Needed     []ident.PublicKey `cbor:"needed,omitempty"`  // those of them that only a newcomer can replace
	Vaults     int               `cbor:"vaults"`
}

// valid reports whether an answer is within bounds, and its names can be shown.
func (a Admissions) valid() bool {
	servers := slices.Clone(a.Admitted)
	for _, c := range a.Circles {
		isQuorum := c.Quorum >= 1 && c.Quorum <= ledger.MaxMembers
		isCount := c.Vaults >= 1 && c.Vaults <= maxAdmissions
		if !isQuorum || !isCount {
			return false
		}
		servers = append(servers, slices.Concat(c.Endorsers, c.Candidates)...)
	}
	return len(a.Circles) <= MaxCircles && !slices.ContainsFunc(servers, func(s ledger.Server) bool { return !s.Valid() })
}

type request struct {
	Verb     string       `cbor:"verb"`
	Circles  bool         `cbor:"circles,omitempty"`
	Progress Progress     `cbor:"progress,omitzero"`
	Vault    ident.CID    `cbor:"vault,omitzero"`
	Leave    ident.Signed `cbor:"leave,omitzero"`
}

type answer struct {
	Status uint64   `cbor:"status"`
	Parts  []uint64 `cbor:"parts,omitempty"`
}
