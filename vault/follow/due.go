package follow

import (
	"cmp"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/network"
	"holdfast/vault/holders"
)

// Facts are all that Due and Plan rest on.
type Facts struct {
	Chain        ledger.Chain
	Participants []network.Participant
	Nodes        []p2p.Node        // that have answered
	Self         ident.PublicKey   // this machine's participant; zero if it is none
	Silent       []ident.PublicKey // members' nodes that do not answer
	Gone         []ident.PublicKey // nodes that do not answer, and that the members' audits have given up
	Unheard      []ident.PublicKey // operators none of whose nodes has answered a Glance
	Lost         []ident.PublicKey // operators of members that have lost their votes
	Declined     []ident.PublicKey // operators for which the owner wants no change
	Accepted     []ident.PublicKey // operators for which the owner takes that back
	Missed       []ident.PublicKey // operators that could not take data when the vault was made
	Requested    []ledger.Charter  // successors that open requests ask for
	Now          time.Time
}

// Kind is why an operator needs the owner.
type Kind string

// The kinds.
const (
	Gone    Kind = "gone"     // a member has not answered for so long that its shards are rebuilt
	NewNode Kind = "new_node" // a member's node drains or is gone, and its operator has another
	Leaves  Kind = "leaves"
	Removed Kind = "removed" // from the network, by a majority of its operators
	Renew   Kind = "renew"   // a member has lost its votes
	Arrives Kind = "arrives"

	HandsOver Kind = "hands_over" // a seat of the owner's store, which another operator can take
)

// Operator is who an item is about. Its names are foreign text.
type Operator struct {
	Key  ident.PublicKey
	Name string
}

// String returns the name with the fingerprint.
func (o Operator) String() string { return o.Name + " (" + o.Key.Short() + ")" }

// Item is one thing that is due.
type Item struct {
	Operator
	Kind      Kind
	InvitedBy Operator // of a newcomer; zero for the founder
	Urgent    bool     // it is worth fetching the kit
	Declined  bool     // the owner wants no change for it
	Waits     bool     // its change needs guardians; only a Glance says so

	NoSuccessor bool // no operator can take its place yet; likewise
}

// Due lists what the network and the members' answers ask of the charter, in the order in which a vault's few
// replacements are spent. The order is the same from day to day, since a change that waits is completed by repeating it.
func (f Facts) Due() (all []Item) {
	ch := f.Chain.Current()
	for _, p := range f.Participants {
		item := Item{Operator: Operator{p.Key, p.Name}, Urgent: true, Declined: slices.Contains(f.Declined, p.Key)}
		switch m, seat := ch.Member(p.Key); {
		case seat:
			item.Kind = f.ofMember(p, m)
		case ch.Admits(p.Key):
			item.Kind = f.ofHolder(p)
		case p.Votes() && !slices.Contains(f.Unheard, p.Key): // the list keeps an operator that is dead
			item.Kind, item.Urgent, item.InvitedBy = Arrives, false, f.operator(p.InvitedBy)
			item.Declined = item.Declined || f.passedOver(p)
		}
		item.Declined = item.Declined && !slices.Contains(f.Accepted, p.Key) && slices.Contains([]Kind{Arrives, Removed, Gone}, item.Kind)
		isRefused := item.Kind == Arrives && item.Declined
		cannotReturn := f.isStoreSeat(p.Name) || !f.hasAnswered(p.Key)
		isPast := isRefused && cannotReturn
		if item.Kind != "" && !isPast {
			all = append(all, item)
		}
	}
	for _, m := range ch.Members {
		if slices.Contains(f.Lost, m.Operator) {
			all = append(all, Item{Operator: Operator{m.Operator, cmp.Or(f.operator(m.Operator).Name, m.Name)}, Kind: Renew, Urgent: true})
		}
	}
	all = append(all, f.handovers(all)...)
	slices.SortStableFunc(all, func(a, b Item) int { return cmp.Compare(f.rank(a), f.rank(b)) })
	return all
}

// Refused returns the operators of the list that the owner has declined or left out.
func (f Facts) Refused() []ident.PublicKey {
	refused := slices.Clone(f.Declined)
	for _, p := range f.Participants {
		if p.Votes() && !f.Chain.Current().Admits(p.Key) && f.passedOver(p) {
			refused = append(refused, p.Key)
		}
	}
	return refused
}

// hasAnswered reports whether any node of an operator has answered.
func (f Facts) hasAnswered(operator ident.PublicKey) bool {
	return slices.ContainsFunc(f.Nodes, func(n p2p.Node) bool { return n.Certificate.Operator == operator })
}

// Open is Due without what the owner has settled by declining it. A member that is gone stays a danger.
func (f Facts) Open() []Item {
	return slices.DeleteFunc(f.Due(), func(i Item) bool { return i.Declined && i.Kind != Gone })
}

// rank puts members before holders, and among members those that cast no vote first.
func (f Facts) rank(i Item) int {
	m, seat := f.Chain.Current().Member(i.Key)
	switch {
	case i.Kind == Arrives:
		return 6
	case i.Kind == HandsOver:
		return 5
	case i.Kind == Renew:
		return 4
	case !seat:
		return 3
	case i.Kind == Gone || slices.Contains(f.Gone, m.Node):
		return 0
	case i.Kind == Removed:
		return 2
	}
	return 1
}

func (f Facts) ofMember(p network.Participant, m ledger.Member) Kind {
	gone := slices.Contains(f.Gone, m.Node) || f.isDeadSeat(p, m)
	drains := slices.ContainsFunc(f.Nodes, func(n p2p.Node) bool { return n.Certificate.Node == m.Node && n.State == p2p.Draining })
	other, usable := f.nodeOf(p.Key)
	switch {
	case p.State == network.Removed:
		return Removed
	case p.State == network.Current && (gone || drains) && usable == "" && other.Node != m.Node:
		return NewNode
	case p.State == network.Departed || drains:
		return Leaves
	case gone:
		return Gone
	}
	return ""
}

// ofHolder judges an operator without a seat. If the others have room, its drain ends without the owner, who
// is then troubled only if its removal needs no guardians.
func (f Facts) ofHolder(p network.Participant) Kind {
	ch := f.Chain.Current()
	without := successor(f.Chain)
	without.Admitted = slices.DeleteFunc(without.Admitted, func(o ident.PublicKey) bool { return o == p.Key })
	switch {
	case p.State == network.Removed:
		return Removed
	case p.State == network.Departed && (!hasRoom(f.Chain, ch, 1) || len(f.Chain.Waiting(without, f.Now).Lowers) == 0):
		return Leaves
	}
	return ""
}

// passedOver reports whether the owner has decided against an operator before: it could have been chosen when the
// vault was made, or an earlier charter had it. A refusal needs no file, so it also holds on a recovered machine.
func (f Facts) passedOver(p network.Participant) bool {
	if ch := f.Chain.Current(); ch.Follows() {
		return ch.Declines(p.Key)
	}
	return p.Since.Before(ledger.Time(f.Chain.First().Created)) && !slices.Contains(f.Missed, p.Key) ||
		slices.ContainsFunc(f.Chain.Since(f.Chain.ID()), func(c ledger.Charter) bool { return c.Admits(p.Key) })
}

func (f Facts) operator(key ident.PublicKey) Operator {
	if i := slices.IndexFunc(f.Participants, func(p network.Participant) bool { return p.Key == key }); i >= 0 {
		return Operator{key, f.Participants[i].Name}
	}
	return Operator{}
}

// nodeOf returns the certificate of an operator's node that takes shards, or why it has none.
func (f Facts) nodeOf(operator ident.PublicKey) (ledger.NodeCertificate, holders.Obstacle) {
	why := holders.Unreachable
	for _, n := range f.Nodes {
		if n.Certificate.Operator != operator {
			continue
		}
		if why = holders.ObstacleOf(n, f.Chain.Current().V, f.Now); why == "" {
			return n.Certificate, ""
		}
	}
	return ledger.NodeCertificate{}, why
}

// successor returns the next charter with nothing changed, and with lists of its own.
func successor(chain ledger.Chain) ledger.Charter {
	ch := chain.Current()
	next := ch
	next.Number, next.Vault, next.Prev = ch.Number+1, chain.ID(), ch.CID()
	next.Members, next.Admitted = slices.Clone(ch.Members), slices.Clone(ch.Admitted)
	return next
}

// hasRoom reports whether a charter's operators can hold all shards of a segment without so many of them.
func hasRoom(chain ledger.Chain, ch ledger.Charter, without int) bool {
	return len(ch.Members) > 0 && (ch.Operators()-without)*chain.Share(ch.Coded()) >= ch.Coded().N
}

// Text says what has happened to an operator.
func (i Item) Text() string {
	switch i.Kind {
	case Leaves:
		return i.String() + " is leaving"
	case Removed:
		return i.String() + " was removed from the network"
	case Gone:
		return i.String() + " is gone"
	case NewNode:
		return i.String() + " has a new node"
	case HandsOver:
		return i.Name + " can be handed over"
	case Renew:
		return i.String() + " cannot vote"
	}
	return i.String() + ", " + i.Inviter() + ", has joined"
}

// Inviter says how a newcomer came into the network.
func (i Item) Inviter() string {
	if i.InvitedBy.Key.IsZero() {
		return "the network's founder"
	}
	return "invited by " + i.InvitedBy.String()
}
