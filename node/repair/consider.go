package repair

import (
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/placement"
)

// concern is a segment for which the plan's steward has something to do.
type concern struct {
	segment custody.Segment
	finding finding
	life    time.Duration
	move    bool
	spare   []int // unproved rows, without which it cannot be rebuilt

	handover []Place // the offered row of a whole segment, and its taker

	completes bool // none of the rows to rebuild has ever had a holder
	part      part
}

// kept returns a concern that stays as it is when the planner looks at other segments.
func (c concern) kept() concern {
	c.segment.Held = slices.Clone(c.segment.Held)
	c.finding = finding{
		slices.Clone(c.finding.live), slices.Clone(c.finding.leaving), slices.Clone(c.finding.doubt), slices.Clone(c.finding.lost),
	}
	return c
}

func (c concern) compare(d concern) int { return c.priority().compare(d.priority()) }

func (c concern) priority() priority { return priority{c.life, c.move, c.part, c.segment.CID} }

// urgent is a heap with the least endangered segment on top.
type urgent []concern

func (u urgent) Len() int           { return len(u) }
func (u urgent) Less(i, j int) bool { return u[i].compare(u[j]) > 0 }
func (u urgent) Swap(i, j int)      { u[i], u[j] = u[j], u[i] }
func (u *urgent) Push(x any)        { *u = append(*u, x.(concern)) }
func (u *urgent) Pop() any {
	last := len(*u) - 1
	c := (*u)[last]
	*u = (*u)[:last]
	return c
}

// mostRoomless is for how many segments without room a plan asks View.Waited. That remembers only so
// many, and a steward never acts on a segment whose wait does not begin.
const mostRoomless = 1 << 14

// consider looks at one segment, counts it, and says whether there is something to do,
// whoever does it. The concern is good until the next call.
func (p *planner) consider(s custody.Segment, out *Outlook) (concern, bool) {
	out.Segments++
	f := p.judge(s)
	if f.whole() {
		return p.considerOffers(s, out)
	}
	out.count(s, f)
	c := concern{segment: s, finding: f, life: life(f.there(), s.Code.K)}
	rebuild := len(f.lost) > 0 && !p.ill(s) && f.there() >= s.Code.K
	room := rebuild && p.room(s, f.lost)
	if rebuild && !room {
		p.roomless++
	}
	if rebuild && (room || p.roomless <= mostRoomless) {
		rebuild = p.ripe(s, f)
	}
	switch {
	case rebuild && room && onlyUnplaced(s, f.lost):
		c.completes = true
	case rebuild && room:
	case len(f.leaving) > 0 && p.room(s, f.leaving):
		c.move = true
	case rebuild || len(f.leaving) > 0:
		out.NoRoom++
		return c, false
	default:
		return p.rescue(c)
	}
	return c, true
}

// mostRescues is how many segments a plan tries to rescue, for the reason given at mostRoomless.
const mostRescues = 1 << 14

// rescue says whether a segment with fewer than k rows may be rebuilt with unproved ones. It comes
// last: most such tries may fail, and must not hold up repairs that succeed.
//
// SPEC: Where fewer than k other shards are left, its unproved ones are tried as sources, after all other repairs.
func (p *planner) rescue(c concern) (concern, bool) {
	s, f := c.segment, c.finding
	if p.Unproved == nil || f.there() >= s.Code.K || p.rescues == mostRescues || p.ill(s) || p.Busy != nil && p.Busy(s.CID) {
		return c, false
	}
	for _, row := range p.Unproved(s.CID) {
		if slices.Contains(f.lost, row) && p.condition[s.Held[row]].Silent == 0 {
			c.spare = append(c.spare, row)
		}
	}
	if f.there()+len(c.spare) < s.Code.K || !p.room(s, f.lost) {
		return c, false
	}
	p.rescues++
	c.life = Forever
	return c, true
}

// ill reports whether a segment cannot be rebuilt, whoever tries. What of it has to leave
// can be copied all the same.
func (p *planner) ill(s custody.Segment) bool { return p.IllCoded != nil && p.IllCoded(s.CID) }

// acts reports whether the plan's steward is the one to do something, now.
func (p *planner) acts(c concern) bool {
	s := c.segment.CID
	if p.Busy != nil && p.Busy(s) {
		return false
	}
	return c.handover != nil || p.mine(c) || p.lostHere(c)
}

// lostHere reports whether the plan's steward is to rebuild a row that its own operator has lost.
//
// SPEC: A member does not wait for shards that its own operator has lost, since the others may not know yet.
func (p *planner) lostHere(c concern) bool {
	_, member := p.wait(c)
	return member && p.lostBy(c, p.Me)
}

// lostBy reports whether an operator has lost a row that is to be rebuilt.
func (p *planner) lostBy(c concern, operator ident.PublicKey) bool {
	return !c.move && slices.ContainsFunc(c.finding.lost, func(row int) bool {
		h := c.segment.Held[row]
		return h != custody.Nowhere && p.holders[h].Operator == operator
	})
}

// count takes a segment that is not whole in.
func (o *Outlook) count(s custody.Segment, f finding) {
	missing := len(f.lost) + len(f.doubt)
	if missing > 0 {
		o.Damaged++
	}
	if len(f.leaving) > 0 {
		o.Leaving++
	}
	switch {
	case f.there()+len(f.doubt) < s.Code.K:
		o.Lost++
	case missing > 0 && (len(f.lost) == 0 || f.there() < s.Code.K):
		o.Waiting++
	}
}

// task says who gets which row from where.
func (p *planner) task(c concern) Task {
	t := Task{Segment: c.segment, Life: c.life, Move: c.move, part: c.part}
	if c.handover != nil {
		t.To, t.Offered = c.handover, true
		t.From, t.Sure = p.sources(c, t.To)
		return t
	}
	rows := c.finding.lost
	if c.move {
		rows = c.finding.leaving
	}
	for i, node := range placement.Replace(c.segment.CID.Hash(), c.segment.Code, p.nodes, p.placed(c.segment), rows) {
		if node != placement.None {
			t.To = append(t.To, Place{rows[i], p.nodes[node].Node})
		}
	}
	t.From, t.Sure = p.sources(c, t.To)
	for _, row := range c.spare {
		t.Spare = append(t.Spare, Place{row, p.holders[c.segment.Held[row]].Node})
	}
	t.Back, t.Unread = p.back(c.segment, t.To)
	t.Others = p.standIns(c, t.To)
	return t
}

// standIns lists the rows from which a move from a removed holder can be rebuilt instead.
func (p *planner) standIns(c concern, to []Place) (from []Place) {
	s := c.segment
	isRemoved := func(at Place) bool { return p.condition[s.Held[at.Row]].Removed }
	if !c.move || p.ill(s) || len(c.finding.live) < s.Code.K || !slices.ContainsFunc(to, isRemoved) {
		return nil
	}
	for _, row := range c.finding.live {
		from = append(from, Place{row, p.holders[s.Held[row]].Node})
	}
	return from
}

// back lists the rows that go back to the node that has lost them, and those of them that it withholds.
func (p *planner) back(s custody.Segment, to []Place) (rows, unread []int) {
	for _, at := range to {
		if h := s.Held[at.Row]; h == custody.Nowhere || p.holders[h].Node != at.Node {
			continue
		}
		rows = append(rows, at.Row)
		if p.Withheld != nil && slices.Contains(p.Withheld(s.CID), at.Row) {
			unread = append(unread, at.Row)
		}
	}
	return rows, unread
}

// placed returns where the rows of a segment are among the planner's nodes.
func (p *planner) placed(s custody.Segment) []int {
	placed := make([]int, len(s.Held))
	for row, h := range s.Held {
		placed[row] = p.seatOf(h)
	}
	return placed
}

// sources lists the rows to copy, or those to rebuild from: holders that answer before
// those that are waited for.
func (p *planner) sources(c concern, to []Place) (from []Place, sure int) {
	at := func(row int) Place { return Place{row, p.holders[c.segment.Held[row]].Node} }
	if c.move {
		for _, t := range to {
			from = append(from, at(t.Row))
		}
		return from, len(from)
	}
	f := c.finding
	there := slices.Concat(f.live, f.leaving)
	slices.Sort(there)
	reached, far := make([]int, 0, len(there)), []int(nil)
	for _, row := range there {
		if p.condition[c.segment.Held[row]].Unreached {
			far = append(far, row)
		} else {
			reached = append(reached, row)
		}
	}
	for _, row := range slices.Concat(reached, far, f.doubt) {
		from = append(from, at(row))
	}
	return from, len(reached)
}
