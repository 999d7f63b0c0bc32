package sites

import (
	"maps"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/store/seats"
)

// Report names the zones whose loss the data would not survive, by cause. No zone is in two lists.
type Report struct {
	Zones   []string // all of them; none if the margin in operators says everything
	Pending []string // shards are missing outside these, and repair mends that
	Uneven  []string // these hold too much of some data, although the layout allows better; no repair mends that
	Needed  []string // too few operators are outside these
}

// Exposed returns the zones whose loss would destroy data now.
func (r Report) Exposed() []string { return slices.Concat(r.Needed, r.Uneven, r.Pending) }

// Shard is a shard of a segment, or a row of an open log.
type Shard struct {
	Node  ident.PublicKey // zero if it was never placed
	There bool
}

// Survey makes a Report of the segments that it is given.
type Survey struct {
	zones  []zone
	zoneOf map[ident.PublicKey]int // by node
}

type zone struct {
	name   string
	needed bool // by the layout

	exposed  bool // some segment has fewer than k shards elsewhere
	overfull bool // and would have so few even if it were whole

	placed, there int // of the segment at hand
}

// NewSurvey takes a vault's charter, and its holders and other known nodes. Of two entries for one node the
// last counts. It returns nil if there is nothing to say about zones, as in a store, whose zones are disks.
//
// SPEC: Zones are judged if there are several, unless each is only one operator's default.
func NewSurvey(charter ledger.Charter, others []custody.Holder) *Survey {
	var nodes []custody.Holder
	for _, m := range charter.Members {
		nodes = append(nodes, custody.Holder{Node: m.Node, Operator: m.Operator, Zone: m.Zone})
	}
	byNode, operators := map[ident.PublicKey]custody.Holder{}, map[ident.PublicKey]bool{}
	for _, n := range append(nodes, others...) {
		if _, isSeat := seats.ParseZone(n.Zone); isSeat {
			return nil
		}
		byNode[n.Node], operators[n.Operator] = n, true
	}
	byZone := map[string][]custody.Holder{}
	for _, n := range byNode {
		if key := ledger.ZoneOf(n.Operator, n.Zone); key != "" {
			byZone[key] = append(byZone[key], n)
		}
	}
	s, code := &Survey{zoneOf: map[ident.PublicKey]int{}}, charter.Coded()
	declared := slices.ContainsFunc(charter.Members, hasDeclaredZone)
	for number, key := range slices.Sorted(maps.Keys(byZone)) {
		first := byZone[key][0]
		name := first.ZoneName()
		for _, n := range byZone[key] {
			s.zoneOf[n.Node], name = number, min(name, n.ZoneName())
			declared = declared || n.Operator != first.Operator
		}
		s.zones = append(s.zones, zone{name: name, needed: operatorsOutside(byZone, key)*code.Share(len(operators)) < code.K})
	}
	if len(s.zones) < 2 || !declared {
		return nil
	}
	return s
}

func hasDeclaredZone(m ledger.Member) bool {
	node := custody.Holder{Operator: m.Operator, Zone: m.Zone}
	return !node.InZone(ledger.UnnamedZone) && !node.InZone(m.Name)
}

func operatorsOutside(byZone map[string][]custody.Holder, lost string) int {
	operators := map[ident.PublicKey]bool{}
	for key, nodes := range byZone {
		if key == lost {
			continue
		}
		for _, n := range nodes {
			operators[n.Operator] = true
		}
	}
	return len(operators)
}

// Add takes in all n shards of a segment that needs k. A shard in no known zone does not count.
func (s *Survey) Add(k int, shards []Shard) {
	there := 0
	for _, shard := range shards {
		number, known := s.zoneOf[shard.Node]
		if !known {
			continue
		}
		s.zones[number].placed++
		if shard.There {
			s.zones[number].there++
			there++
		}
	}
	for number := range s.zones {
		z := &s.zones[number]
		z.exposed = z.exposed || there-z.there < k
		z.overfull = z.overfull || len(shards)-z.placed < k
		z.placed, z.there = 0, 0
	}
}

// Report judges what was added.
func (s *Survey) Report() (r Report) {
	for _, z := range s.zones {
		r.Zones = append(r.Zones, z.name)
		switch {
		case !z.exposed:
		case z.needed:
			r.Needed = append(r.Needed, z.name)
		case z.overfull:
			r.Uneven = append(r.Uneven, z.name)
		default:
			r.Pending = append(r.Pending, z.name)
		}
	}
	return r
}
