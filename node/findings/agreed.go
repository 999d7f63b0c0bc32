package findings

import (
	"maps"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/node/repair"
	"holdfast/p2p/notice/partial"
	"holdfast/placement"
)

// This file holds what a node remembers of the findings that members share.
//
// SPEC: Silence counts if at most f members say that the holder serves, and a quorum, or all but f of the members
// other than its operator (at least f+1), report it.
// What one member does not get from a holder may be the fault of its route.

// Agreed is what enough members have found of a vault's holders together, when this node last
// asked them. It asks about what it misses itself, and about nothing else.
type Agreed struct {
	Silent    map[HolderName]repair.Condition   // holders that this one misses
	Failed    map[ident.PublicKey]bool          // nodes that have failed as a whole
	Withheld  map[ShardAt]time.Time             // since when enough could not read them
	Leaving   map[HolderName]time.Time          // holders that are gone or to leave what they hold, since this one knows
	Emptied   map[HolderTo]Lasting              // for how long a member places most of a missed node's shards elsewhere
	Elsewhere map[custody.Shard]ident.PublicKey // missing shards that a quorum places with another node, and its operator

	Candidates []placement.Candidate // who could be given shards, with every operator of the charter
}

// HolderName is a node under one operator. Anybody can certify another's node, so the removal of an
// operator says nothing about the node's other shards.
type HolderName struct{ Node, Operator ident.PublicKey }

// NameOf returns the name of a holder.
func NameOf(h custody.Holder) HolderName { return HolderName{h.Node, h.Operator} }

// HolderTo is a holder's node as one member, named by its operator, sees it.
type HolderTo struct{ Node, Member ident.PublicKey }

// Lasting is for how long a member has reported something.
type Lasting struct {
	Since time.Time     // moved forward by long gaps between its reports
	For   time.Duration // at its last report
}

// Takeover decides which shards may get a new holder. The steward records what members agree on;
// the ledgers consult it before they count a placement. It is safe for concurrent use.
type Takeover struct {
	Informed Informed
	Partial  func(vault ident.CID) partial.Drains // what nodes announce now; may be nil

	grace time.Duration
	now   func() time.Time

	mu     sync.Mutex
	agreed map[ident.CID]Agreed // by vault
}

// NewTakeover returns one that waits for a silent holder for the given grace period.
func NewTakeover(grace time.Duration, now func() time.Time, informed Informed) *Takeover {
	return &Takeover{Informed: informed, grace: grace, now: now, agreed: map[ident.CID]Agreed{}}
}

// Grace returns how long a silent holder is waited for.
func (t *Takeover) Grace() time.Duration { return t.grace }

// Drains returns the partial drains that count in a vault.
func (t *Takeover) Drains(vault ident.CID) partial.Drains {
	if t.Partial == nil {
		return nil
	}
	return t.Partial(vault)
}

// Agree replaces what members agree on about the holders of a vault.
func (t *Takeover) Agree(vault ident.CID, found Agreed) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.agreed[vault] = found
}

// AgreedOn returns what was last recorded for a vault; the zero value if nothing was.
func (t *Takeover) AgreedOn(vault ident.CID) Agreed {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.agreed[vault]
}

// KeepOnly forgets all vaults but these.
func (t *Takeover) KeepOnly(vaults []ident.CID) {
	kept := make(map[ident.CID]bool, len(vaults))
	for _, v := range vaults {
		kept[v] = true
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.agreed, func(v ident.CID, _ Agreed) bool { return !kept[v] })
}
