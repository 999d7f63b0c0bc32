package holdings

import (
	"slices"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/placement"
)

// Obstacle is what keeps repair from bringing back every missing shard.
type Obstacle uint8

// The obstacles. Of several the last counts.
const (
	NoObstacle Obstacle = iota // so waiting helps
	NoReceiver                 // every node that could take a shard is away or leaves
	NoRoom                     // a node that could take a shard answers, and is full
	NoSource                   // too few shards of a segment can be read now
)

// Repair is what the members can do about the missing shards.
type Repair struct {
	Obstacle Obstacle
	Full     []ident.PublicKey // the operators whose room would let it go on
	Barred   []ident.PublicKey // those that could take a shard if they were not away or leaving
}

// Repair gives out the missing shards by the rules of placement, as the members would.
//
// SPEC: Waiting is advised only if every missing shard has a source, and a node with room that may take it.
func (h *Holdings) Repair() Repair {
	p := newPlan(h)
	for s, rows := range h.short(Unknown) {
		if count(rows, Unknown) < s.Code.K {
			p.Obstacle = NoSource
			continue
		}
		p.refill(s, rows)
	}
	return p.Repair
}

// plan is a repair on paper. Its receivers lose the room that it gives out.
type plan struct {
	Repair
	receivers  []placement.Candidate
	disks      []Disk
	operators  int
	zones      map[ident.PublicKey]string // by node
	mostInZone map[erasure.Code]int

	// The shards of the segment at hand.
	byOperator map[ident.PublicKey]int
	byZone     map[string]int
	shards     int
}

func newPlan(h *Holdings) *plan {
	p := &plan{
		receivers: slices.Clone(h.Receivers), disks: h.Rule.Disks, operators: placement.Operators(h.Receivers),
		zones: map[ident.PublicKey]string{}, mostInZone: map[erasure.Code]int{}, byOperator: map[ident.PublicKey]int{}, byZone: map[string]int{},
	}
	for _, holder := range h.custody.Holders() {
		p.zones[holder.Node] = ledger.ZoneOf(holder.Operator, holder.Zone)
	}
	for _, c := range h.Receivers {
		p.zones[c.Node] = c.Zone
	}
	return p
}

// refill finds a receiver for each missing shard of a segment, or notes why there is none.
func (p *plan) refill(s custody.Segment, rows []Row) {
	clear(p.byOperator)
	clear(p.byZone)
	p.shards = 0
	for _, row := range rows {
		if row.Knowledge < Unknown {
			p.count(row.Operator, p.zones[row.Node])
		}
	}
	for p.shards < s.Code.N {
		best := placement.None
		for i, c := range p.receivers {
			takes := c.Weight > 0 && c.Space >= s.RowSize && p.mayTake(c, s.Code)
			if takes && (best == placement.None || c.Space > p.receivers[best].Space) {
				best = i
			}
		}
		if best == placement.None {
			p.noteObstacle(s.Code)
			return
		}
		p.give(p.receivers[best], s.RowSize)
	}
}

func (p *plan) count(operator ident.PublicKey, zone string) {
	p.byOperator[operator]++
	p.byZone[zone]++
	p.shards++
}

// mayTake reports whether a node may have another shard of the segment at hand.
func (p *plan) mayTake(c placement.Candidate, code erasure.Code) bool {
	if p.byOperator[c.Operator] >= code.Share(p.operators) {
		return false
	}
	most, known := p.mostInZone[code]
	if !known {
		most = placement.LawOf(code, p.receivers).InZone(code.N)
		p.mostInZone[code] = most
	}
	return p.byZone[c.Zone] < most || placement.Endangered(code, p.shards)
}

// give takes the room from a node, and from the seats that have all their space on its disk.
func (p *plan) give(to placement.Candidate, size int64) {
	p.count(to.Operator, to.Zone)
	disk := p.onlyDisk(to.Node)
	for i, c := range p.receivers {
		if c.Node == to.Node || disk >= 0 && p.onlyDisk(c.Node) == disk {
			p.receivers[i].Space -= size
		}
	}
}

// onlyDisk returns the index of a seat's disk; -1 if the node has none, or several.
func (p *plan) onlyDisk(node ident.PublicKey) int {
	has := func(d Disk) bool { return slices.Contains(d.Nodes, node) }
	if at := slices.IndexFunc(p.disks, has); at >= 0 && !slices.ContainsFunc(p.disks[at+1:], has) {
		return at
	}
	return -1
}

func (p *plan) noteObstacle(code erasure.Code) {
	p.Obstacle = max(p.Obstacle, NoReceiver)
	for _, c := range p.receivers {
		switch {
		case !p.mayTake(c, code):
		case c.Weight > 0:
			p.Obstacle, p.Full = max(p.Obstacle, NoRoom), withOnce(p.Full, c.Operator)
		default:
			p.Barred = withOnce(p.Barred, c.Operator)
		}
	}
}

func withOnce(all []ident.PublicKey, one ident.PublicKey) []ident.PublicKey {
	if slices.Contains(all, one) {
		return all
	}
	return append(all, one)
}
