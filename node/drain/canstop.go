package drain

import (
	"fmt"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/placement/relays"
)

// This file holds the one rule of when a node can be stopped.
//
// SPEC: `node can-stop` ... if stopping would leave a segment with fewer than k+max(f,1) shards, or a vault
// without a quorum.

// StopReport says whether a node can be stopped now.
type StopReport struct {
	Can    bool        `json:"can_stop"`      // no vault needs the node now
	Vaults []StopVault `json:"vaults"`        // what stopping would leave of each
	Why    string      `json:"why,omitempty"` // why it cannot stop, if no vault can be judged

	Without []string `json:"without,omitempty"` // vaults here that the operator has left out

	CutsOff     []string `json:"cuts_off,omitempty"`     // operators of nodes that have no other relay; they count as stopped too
	SpareRelays []string `json:"spare_relays,omitempty"` // operators that offer to relay, and could take these over
}

// StopVault is what stopping the node would leave of one vault. For a vault of which the
// node is no member the segments are not known: Unknown says so.
type StopVault struct {
	Vault    string `json:"vault"`
	Member   bool   `json:"member"`      // this node votes in the vault
	Segments int    `json:"segments"`    // of which a shard is here
	Worst    int    `json:"worst_left"`  // shards of one of them that would be left, at least
	Needed   int    `json:"needed_left"` // shards that must be left, of the one that is nearest to it
	Short    int    `json:"short"`       // segments that would have fewer
	Up       int    `json:"members_up"`  // members that would be left and have their votes
	Quorum   int    `json:"quorum"`
	Why      string `json:"why,omitempty"`     // why it cannot stop; empty if nothing stands in the way
	Unknown  string `json:"unknown,omitempty"` // why the vault cannot be judged fully
	Logs     int    `json:"logs,omitempty"`    // of buckets, that are neither in a commit nor handed to the members

	// Spare is how many more shards the weakest segment could lose and still be read; negative if it could not be read.
	Spare *int `json:"spare_left,omitempty"`

	// LastTaker says that backups are possible now, and would stop if the node took no new shards.
	LastTaker bool     `json:"last_taker,omitempty"`
	Leaving   []string `json:"leaving,omitempty"` // with last_taker: the other operators that drain, or have announced an absence

	Warning string `json:"warning,omitempty"` // about the loss of a zone; it does not change the answer
}

// noteSpare keeps the least of the spares that it is given.
func (v *StopVault) noteSpare(spare int) {
	if v.Spare == nil || spare < *v.Spare {
		v.Spare = new(spare)
	}
}

// stopView is what is known of a vault when the question is asked.
type stopView struct {
	chain   ledger.Chain
	charter ledger.Charter // the newest
	me      ident.PublicKey
	up      func(node ident.PublicKey) bool // it answers, serves, and has not said that it goes away
	cut     relays.Map                      // nodes that have no other relay than this one
	custody *custody.Map                    // nil for a vault of which this node is no member
	lost    func(ledger.Member) bool        // it has lost its votes, up or not
	missing map[custody.Shard]bool          // shards that audits miss, or that members cannot read
	holders []ident.PublicKey               // where custody is not known: who holds shards, as members say
	shares  []share                         // where custody is not known: of each code that the vault has had

	here      held // what this node has
	unaudited bool // the members' audits have not seen all of that yet, so holders may lack others too
	outdated  bool // this member's own audits are too old to show losses
	absent    int  // other admitted operators of which no node is up, and none is known to be among holders
}

// share is how many shards of a segment of some code one holder has, at most.
type share struct {
	code erasure.Code
	most int
}

// stops reports whether a node is out of reach once this one has stopped.
func (v stopView) stops(node ident.PublicKey) bool { return node == v.me || v.cut.Has(node) }

// judge says what stopping the node would leave.
func (v stopView) judge() StopVault {
	out := StopVault{Vault: v.charter.ID().String(), Member: v.custody != nil, Quorum: v.charter.Quorum()}
	out.Warning = v.warnOfSites()
	member := false
	for _, m := range v.charter.Members {
		if member = member || v.stops(m.Node); !v.stops(m.Node) && v.up(m.Node) && !v.lost(m) {
			out.Up++
		}
	}
	if v.custody != nil {
		v.segments(&out)
	} else {
		v.estimate(&out)
	}
	switch {
	case out.Short > 0:
		out.Why = fmt.Sprintf("%d segments would have fewer shards than they need: the worst %d of %d", out.Short, out.Worst, out.Needed)
	case member && out.Up < out.Quorum:
		out.Why = fmt.Sprintf("%d members would be up, but a backup needs %d", out.Up, out.Quorum)
	}
	return out
}

// segments counts what would be left of each segment of which a shard is here, or behind this relay.
func (v stopView) segments(out *StopVault) {
	up, mine := make([]bool, len(v.custody.Holders())), make([]bool, len(v.custody.Holders()))
	for i, h := range v.custody.Holders() {
		mine[i] = v.stops(h.Node)
		up[i] = !mine[i] && v.up(h.Node)
	}
	least := 0 // of what would be left less what is needed
	for s := range v.custody.All() {
		here, left := false, 0
		for index, holder := range s.Held {
			switch {
			case holder == custody.Nowhere || v.missing[custody.Shard{Segment: s.CID, Index: index}]:
			case mine[holder]:
				here = true
			case up[holder]:
				left++
			}
		}
		if !here {
			continue
		}
		needed := s.Code.K + v.charter.Away()
		if out.Segments == 0 || left-needed < least {
			least, out.Worst, out.Needed = left-needed, left, needed
		}
		out.Segments++
		out.noteSpare(left - s.Code.K)
		if left < needed {
			out.Short++
		}
	}
}

// down counts the other holders that are not up.
func (v stopView) down() (n int) {
	for _, h := range v.holders {
		if h != v.me && (v.stops(h) || !v.up(h)) {
			n++
		}
	}
	if v.unaudited {
		n += v.absent
	}
	return n
}

// estimate takes each holder that is not up for one that has its whole share of every segment.
// Earlier codes count only while a holder is down: no segment here may have them, and waiting
// would not change the answer.
func (v stopView) estimate(out *StopVault) {
	down := v.down()
	for _, s := range v.shares {
		if down == 0 && s.code != v.charter.Coded() {
			continue
		}
		left, needed := s.code.N-down*s.most-min(v.here.most, s.most), s.code.K+v.charter.Away()
		out.noteSpare(left - s.code.K)
		if out.Needed == 0 || left-needed < out.Worst-out.Needed {
			out.Worst, out.Needed = left, needed
		}
	}
	if out.Worst < out.Needed {
		out.Short = 1
	}
	out.Unknown = "this node is not a member of the vault and cannot tell whether all its segments are complete; its owner can wait for that with holdfast repair"
}
