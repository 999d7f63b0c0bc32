package ledger

import (
	"slices"

	"holdfast/erasure"
	"holdfast/internal/ident"
)

// Placed is a member's answer about who holds shards: what counts in its ledger, on its
// disk.
type Placed struct {
	V        int64           `cbor:"v"`
	Vault    ident.CID       `cbor:"vault"`
	Charter  ident.CID       `cbor:"charter"` // the newest it holds
	Nonce    [16]byte        `cbor:"nonce"`   // of who asks
	Operator ident.PublicKey `cbor:"operator"`
	Clock    int64           `cbor:"clock"`  // ms
	Shards   []PlacedShard   `cbor:"shards"` // in the order asked
}

// PlacedShard says who holds one shard: a node, since the member first saw, by its own
// clock, what says so. No node stands for a shard that nobody holds, and for one of a segment
// that is not certified there, or is released.
type PlacedShard struct {
	Segment ident.CID       `cbor:"s"`
	Index   int64           `cbor:"i"`
	Node    ident.PublicKey `cbor:"node,omitzero"`
	Time    int64           `cbor:"time,omitempty"` // ms

	// Found: the entry's body says so, or the member has found itself that the holder before
	// had lost the shard, or was to leave. A member that only heard it from others, or does
	// not know the word, leaves it out.
	Found bool `cbor:"found,omitempty"`
}

// ShardName names a shard of a vault.
type ShardName struct {
	Segment ident.CID
	Index   int64
}

var placedFormat = answerFormat[Placed]{LabelPlaced, MaxPlaced}

func (p Placed) origin() (ident.CID, ident.PublicKey) { return p.Vault, p.Operator }

// SignPlaced signs p with the member's vote key.
func SignPlaced(vote ident.PrivateKey, p Placed) (ident.Signed, error) {
	p.V = version
	return placedFormat.sign(vote, p)
}

// VerifyPlaced checks that s is the answer of member m of ch to a question with a nonce
// about exactly the shards asked, in their order.
func VerifyPlaced(s ident.Signed, ch Charter, m Member, nonce [16]byte, asked []ShardName) (Placed, error) {
	return placedFormat.verify(s, ch, m, func(p Placed) bool {
		return p.Nonce == nonce && slices.EqualFunc(p.Shards, asked, func(got PlacedShard, want ShardName) bool {
			return got.Segment == want.Segment && got.Index == want.Index
		})
	})
}

func (p Placed) validate() error {
	if !structure(p.Charter) || !validTime(p.Clock) || len(p.Shards) > MaxNames {
		return invalid(LabelPlaced, "rule set, clock or number of shards")
	}
	for _, s := range p.Shards {
		if !structure(s.Segment) || s.Index < 0 || s.Index >= erasure.MaxShards || !validTime(s.Time) || s.Node.IsZero() && (s.Time != 0 || s.Found) {
			return invalid(LabelPlaced, "shard %d of segment %s", s.Index, s.Segment)
		}
	}
	return nil
}

// Moved returns the node that holds shard i of the answers now, if so many members of
// ch name it that a holder may believe it. The answers were verified, about the same
// shards, and under ch as the newest charter; of two of one operator the first counts.
//
// SPEC: A shard has moved when q members name the same other node under the newest charter.
func Moved(ch Charter, answers []Placed, i int) (node ident.PublicKey, ok bool) {
	votes := make(map[ident.PublicKey]int)
	heard := make(map[ident.PublicKey]bool)
	for _, a := range answers {
		if _, member := ch.Member(a.Operator); !member || heard[a.Operator] || a.Charter != ch.CID() || i < 0 || i >= len(a.Shards) {
			continue
		}
		heard[a.Operator] = true
		at := a.Shards[i].Node
		if votes[at]++; !at.IsZero() && votes[at] >= ch.Quorum() {
			return at, true
		}
	}
	return ident.PublicKey{}, false
}

// Relieved reports whether so many of the answers that name a node as the holder of shard i
// have found it themselves that a holder which serves, and is to stay, may believe that its
// own copy counts no more. The answers are as for Moved.
//
// SPEC: f+1 of those members (at least two, unless there is only one) set found.
//
// Of two members both: what one of them says is never enough, though f is 0.
func Relieved(ch Charter, answers []Placed, i int, node ident.PublicKey) bool {
	found := make(map[ident.PublicKey]bool)
	for _, a := range answers {
		if _, member := ch.Member(a.Operator); member && a.Charter == ch.CID() && i >= 0 && i < len(a.Shards) {
			found[a.Operator] = found[a.Operator] || a.Shards[i].Found && a.Shards[i].Node == node
		}
	}
	n := 0
	for _, yes := range found {
		if yes {
			n++
		}
	}
	return n >= max(ch.Faults()+1, min(2, len(ch.Members)))
}
