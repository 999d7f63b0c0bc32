package status

import (
	"cmp"
	"context"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/p2p"
	"holdfast/placement/relays"
	"holdfast/vault/holders"
)

// This file holds how relays count. A failed relay loses no shard, so it lowers only the margins, and what
// it cuts off is never called lost.

// Reach is what relays mean for a vault. It is zero if no holder or member depends on one.
type Reach struct {
	Relayed  []Relayed
	Stranded []Relayed // silent nodes whose relays are all out of reach. The relays are their own word, so this is for advice only
	Cost     int       // by how much Status.Withstands is lower because of relays
	Votes    int       // operators that may fail, whichever they are, while a quorum is in reach; -1: not now
	Segments int       // that an imagined loss would put out of reach, and not destroy

	Entrance string // the operator of the only open node, if it has no host name: see p2p.SoleEntrance
}

// Relayed is a node that depends on relays.
type Relayed struct {
	Node    ident.PublicKey
	Name    string   // of its operator
	Through []string // the operators of its relays; none if it is out of reach, or no relay was proved
	Spare   []string // the operators of other nodes that offer to relay
}

// Durable returns how many operators may be lost before data is, whether it is in reach or not.
func (st Status) Durable() int { return st.Withstands + st.Reach.Cost }

// surveyRelays checks the relays of the holders and admitted nodes that have answered.
func (insp *Inspector) surveyRelays(ctx context.Context, m *custody.Map) relays.Map {
	return relays.Survey(ctx, insp.Host, func(n p2p.Node) bool {
		return insp.Charter().Admits(n.Certificate.Operator) || len(m.Of(n.Certificate.Node)) > 0
	})
}

// stranded returns the holders and members that have not answered, and name only relays that have not either.
func (insp *Inspector) stranded(st Status) (all []Relayed) {
	silent := map[ident.PublicKey]string{}
	for _, h := range st.Holders {
		if h.silent() {
			silent[h.Node] = h.Name
		}
	}
	for _, a := range insp.Heard() {
		if a.Err != nil {
			silent[a.Member.Node] = a.Member.Name
		}
	}
	known := insp.Host.Known()
	connected := func(node ident.PublicKey) bool { return insp.Host.PathTo(node) != p2p.NoPath }
	for _, n := range known {
		name, ok := silent[nodeOf(n)]
		if !ok || len(n.Relays()) == 0 || connected(nodeOf(n)) || slices.ContainsFunc(n.Relays(), connected) {
			continue
		}
		r := Relayed{Node: nodeOf(n), Name: name}
		for _, relay := range n.Relays() {
			through := cmp.Or(silent[relay], "node "+relay.Short())
			if i := slices.IndexFunc(known, func(k p2p.Node) bool { return nodeOf(k) == relay }); i >= 0 && silent[relay] == "" {
				through = insp.nameOf(known[i])
			}
			r.Through = append(r.Through, through)
		}
		all = append(all, r)
	}
	return all
}

// sparesLimit is how long other relays are looked for when a loss would cut nodes off.
const sparesLimit = 5 * time.Second

// describeRelays names the dependent nodes, and counts the votes, as if some nodes were gone.
func (insp *Inspector) describeRelays(st *Status, gone func(p2p.Node) bool) {
	st.Reach.Stranded = insp.stranded(*st)
	if len(st.relayed) == 0 {
		return
	}
	if n, sole := p2p.SoleEntrance(insp.Host.Known()); sole {
		st.Reach.Entrance = insp.nameOf(n)
	}
	offers := slices.DeleteFunc(relays.Offers(insp.Host), gone)
	for _, d := range st.relayed {
		spare := slices.DeleteFunc(slices.Clone(offers), func(n p2p.Node) bool { return slices.Contains(d.Relays(), n.Certificate.Node) })
		st.Reach.Relayed = append(st.Reach.Relayed, Relayed{d.Certificate.Node, insp.nameOf(d.Node), insp.namesOf(d.Through), insp.namesOf(spare)})
	}
	slices.SortStableFunc(st.Reach.Relayed, func(a, b Relayed) int { return cmp.Compare(a.Name, b.Name) })
	st.Reach.Votes = st.relayed.Withstands(operatorOf, func(failed []ident.PublicKey, cut relays.Map) int {
		able := 0
		for _, a := range insp.Heard() {
			m := a.Member
			if a.Err == nil && !st.gone[m.Node] && !cut.Has(m.Node) && !slices.Contains(failed, m.Operator) {
				able++
			}
		}
		return max(able-st.Frozen-insp.Charter().Quorum(), -1)
	})
}

func (insp *Inspector) nameOf(n p2p.Node) string {
	return holders.NameIn(insp.Charter(), n.Certificate)
}

func (insp *Inspector) namesOf(nodes []p2p.Node) (names []string) {
	for _, n := range nodes {
		names = append(names, insp.nameOf(n))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func operatorOf(n p2p.Node) ident.PublicKey { return n.Certificate.Operator }
func nodeOf(n p2p.Node) ident.PublicKey     { return n.Certificate.Node }

func holderOf(n p2p.Node) custody.Holder {
	return custody.Holder{Node: n.Certificate.Node, Operator: n.Certificate.Operator, Zone: n.Certificate.Zone}
}

// cutting returns a loss with the nodes that are cut off.
func cutting(loss *custody.Loss, cut relays.Map) *custody.Loss {
	loss = loss.Clone()
	for _, d := range cut {
		loss.Node(d.Certificate.Node)
	}
	return loss
}

// inReach returns how many operators, and how many nodes, may fail besides a loss while all data stays in reach.
func inReach(m *custody.Map, loss *custody.Loss, r relays.Map) (operators, nodes int) {
	margin := func(lose func(*custody.Loss, ident.PublicKey) int, left func(*custody.Loss) int) relays.Margin {
		return func(failed []ident.PublicKey, cut relays.Map) int {
			l := cutting(loss, cut)
			for _, party := range failed {
				lose(l, party)
			}
			return left(l)
		}
	}
	return r.Withstands(operatorOf, margin((*custody.Loss).Operator, m.Withstands)), r.Withstands(nodeOf, margin((*custody.Loss).Node, m.WithstandsNodes))
}

// weighRelays lowers the margins of a weighed status. It never raises one.
func (insp *Inspector) weighRelays(st *Status, m *custody.Map, loss *custody.Loss) {
	if len(st.relayed) == 0 || st.Report.Segments == 0 {
		return
	}
	durable, floor := st.Withstands, 0 // what has just answered is in reach now
	if len(st.gone) > 0 {
		st.Reach.Segments, floor = m.Judge(cutting(loss, st.relayed.CutOff())).LostCount-st.Report.LostCount, -1
	}
	operators, nodes := inReach(m, loss, st.relayed)
	st.Withstands, st.Nodes = min(durable, max(operators, floor)), min(st.Nodes, max(nodes, floor))
	st.Reach.Cost = durable - st.Withstands
	for i := range st.Alone {
		insp.weighRelayAlone(&st.Alone[i], m, loss, st.relayed)
	}
}

// weighRelayAlone replaces the worst loss of one party, if that of a relay's party is worse.
func (insp *Inspector) weighRelayAlone(worst *Alone, m *custody.Map, loss *custody.Loss, r relays.Map) {
	for _, d := range r {
		if len(d.Through) == 0 {
			continue
		}
		relay := d.Through[0]
		with := func(h custody.Holder) bool { return together(worst.Kind, holderOf(relay), h) }
		cut := r.Without(func(n p2p.Node) bool { return with(holderOf(n)) }).CutOff()
		if !cut.Has(d.Certificate.Node) {
			continue
		}
		l := cutting(loss, cut)
		for i, h := range m.Holders() {
			if with(h) {
				l.Holder(i)
			}
		}
		if margin := m.Judge(l).Worst.Margin(); margin < worst.Margin {
			worst.Name, worst.Margin, worst.Relay = insp.partyName(worst.Kind, holderOf(relay)), margin, true
		}
	}
}

// together reports whether two nodes belong to one party of a kind.
func together(kind custody.Domain, a, b custody.Holder) bool {
	switch kind {
	case custody.Operator:
		return a.Operator == b.Operator
	case custody.Zone:
		return a.Zone != "" && ledger.ZoneOf(a.Operator, a.Zone) == ledger.ZoneOf(b.Operator, b.Zone)
	}
	return a.Node == b.Node
}
