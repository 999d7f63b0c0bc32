package networkrpc

import (
	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/p2p/network"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/rpc"
)

// Protocol is served only by nodes of a closed network.
const Protocol = "network/1"

const (
	verbList    = "list"
	verbAdd     = "add"
	verbRedeem  = "redeem"
	verbClaim   = "claim"
	verbAbout   = "about"
	verbBackups = "backups"
)

const (
	maxAdd     = 1 << 20 // bytes of one request's records
	maxAddrs   = 16      // of other nodes, in the answer to a redemption
	MaxAbsent  = 64      // nodes in About
	MaxBackups = 1024    // participants in one answer
	maxText    = 256     // bytes of an address, or of a text in About
)

// Refusals besides those of the packages network and invitation.
var (
	ErrNoList  = errkind.New(errkind.Network, "the node has lost its list of participants, and is fetching it again")
	ErrStorage = errkind.New(errkind.NodeFull, "the node cannot write to its disk")
)

// refusals is the table of docs/spec/network.md. The first row that an error wraps is sent.
var refusals = rpc.NewRefusals(
	rpc.Row{Number: 10, Err: network.ErrRecord, Explain: true},
	rpc.Row{Number: 11, Err: network.ErrForeign},
	rpc.Row{Number: 12, Err: network.ErrFull, Explain: true},
	rpc.Row{Number: 13, Err: network.ErrStranger, Explain: true},
	rpc.Row{Number: 14, Err: network.ErrRemoved, Explain: true},
	rpc.Row{Number: 15, Err: ErrNoList},
	rpc.Row{Number: 16, Err: ErrStorage},
	rpc.Row{Number: 20, Err: invitation.ErrUnknown},
	rpc.Row{Number: 21, Err: invitation.ErrUsed},
	rpc.Row{Number: 22, Err: invitation.ErrExpired},
	rpc.Row{Number: 23, Err: invitation.ErrOther, Explain: true},
	rpc.Row{Number: 24, Err: invitation.ErrInviter},
)

type request struct {
	Verb    string            `cbor:"verb"`
	Network ident.CID         `cbor:"network,omitzero"`
	Digest  ident.CID         `cbor:"digest,omitzero"`
	Secret  invitation.Secret `cbor:"secret,omitzero"`
	Signed  ident.Signed      `cbor:"signed,omitzero"` // a request to join, or a claim
	Parts   []uint64          `cbor:"parts,omitempty"`
}

type answer struct {
	Status uint64   `cbor:"status"`
	Parts  []uint64 `cbor:"parts,omitempty"`
	Addrs  []string `cbor:"addrs,omitempty"`
	About  About    `cbor:"node,omitzero"`
}

type backupsPart struct {
	Participants []Backups `cbor:"participants,omitempty"`
}

// About is what a node says of itself.
type About struct {
	Version string `cbor:"version"` // of its program
	Offered int64  `cbor:"offered"` // bytes
	Used    int64  `cbor:"used"`
	Reach   string `cbor:"reach"` // how others reach it, as a state of node/wayin
	Leaving bool   `cbor:"leaving"`

	Through string `cbor:"through,omitempty"` // the operators of its relays, in words
	Vaults  uint64 `cbor:"vaults,omitempty"`  // in which it votes
	Shut    uint64 `cbor:"shut,omitempty"`    // those of them that can admit no further operator

	Absent []Absence `cbor:"absent,omitempty"` // of itself, and of the others as far as it has heard
}

// Absence is a node's announcement that it may be down until a time.
type Absence struct {
	Node  ident.PublicKey `cbor:"node"`
	Until int64           `cbor:"until"` // ms
}

// Backups is how a member judges the backups of one participant.
type Backups struct {
	Participant ident.PublicKey `cbor:"participant"`
	State       string          `cbor:"state"`           // of node/backupwatch
	Last        int64           `cbor:"last,omitempty"`  // ms, of the newest
	Every       int64           `cbor:"every,omitempty"` // ms, the usual interval

	Vault     ident.CID `cbor:"vault,omitzero"`  // with the newest backup
	Level     string    `cbor:"level,omitempty"` // of that vault's margin; empty if it is not known
	StopAfter uint16    `cbor:"stop,omitempty"`  // losses
	GoneAfter uint16    `cbor:"gone,omitempty"`
	Missing   string    `cbor:"missing,omitempty"` // the members without whom no backup is possible, in words
}

func (a About) valid() bool {
	isShort := max(len(a.Version), len(a.Reach), len(a.Through)) <= maxText && len(a.Absent) <= MaxAbsent
	hasSizes := a.Offered >= 0 && a.Used >= 0
	return isShort && hasSizes && a.Shut <= a.Vaults
}
