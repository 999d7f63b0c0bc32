package repair

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/p2p/notice/partial"
	"holdfast/placement"
)

// crowd is a vault in which several nodes drain in part at once. Each member has a ledger of its own, and hears of
// offers and receipts late or never. Some run a program that ignores offers.
type crowd struct {
	random  *rand.Rand
	code    erasure.Code
	share   int
	nodes   []placement.Candidate
	body    map[ident.CID][]int
	members []*crowdMember
	offers  partial.Drains
	moves   []*crowdMove

	anySteward bool // the weakness: stewards take turns, as in a repair
}

type crowdMember struct {
	operator ident.PublicKey
	old      bool
	heard    partial.Drains
	busy     []*crowdMove // that it is delivering
}

type crowdMove struct {
	segment ident.CID
	custody.Claim
	counted map[*crowdMember]bool
	unsent  []*crowdMember
}

func newCrowd(seed uint64) *crowd {
	r := rand.New(rand.NewPCG(seed, 99))
	codes := []erasure.Code{{K: 2, N: 4}, {K: 2, N: 5}, {K: 3, N: 6}, {K: 4, N: 8}}
	c := &crowd{random: r, code: codes[r.IntN(len(codes))], body: map[ident.CID][]int{}, offers: partial.Drains{}}
	first, zones := 4+r.IntN(3), 3+r.IntN(6)
	c.share = c.code.Share(first)
	for i := range first + 1 + r.IntN(3) {
		operator := i
		if i >= first && r.IntN(3) == 0 {
			operator = r.IntN(first)
		}
		c.nodes = append(c.nodes, placement.Candidate{Node: key('n', i), Operator: key('o', operator), Zone: fmt.Sprint(i % zones), Space: 1 << 40, Weight: placement.Full})
	}
	for i := range 6 {
		c.body[segmentName(i)], _ = placement.Choose(segmentName(i).Hash(), 0, c.code, c.nodes[:first])
	}
	for i := range first {
		c.members = append(c.members, &crowdMember{operator: key('o', i), old: r.IntN(5) == 0, heard: partial.Drains{}})
	}
	return c
}

func (c *crowd) faults() int { return (len(c.members) - 1) / 3 }

// ledger settles the moves that count.
func (c *crowd) ledger(counts func(*crowdMove) bool) *custody.Map {
	m := custody.New()
	for _, n := range c.nodes {
		m.Holder(custody.Holder{Node: n.Node, Operator: n.Operator, Zone: n.Zone})
	}
	for segment, body := range c.body {
		var claims []custody.Claim
		for _, move := range c.moves {
			if move.segment == segment && counts(move) {
				claims = append(claims, move.Claim)
			}
		}
		held := slices.Clone(body)
		m.Settle(held, claims, c.share)
		m.Add(custody.Segment{CID: segment, Code: c.code, RowSize: 1 << 20, Held: held})
	}
	return m
}

// spreading reports whether all members will come to count a move.
func (c *crowd) spreading(move *crowdMove) bool { return len(move.counted) > c.faults() }

func (c *crowd) view(m *crowdMember) View {
	v := View{
		Custody: c.ledger(func(move *crowdMove) bool { return move.counted[m] }), Condition: func(int) Condition { return Condition{} },
		Candidates: c.nodes, Grace: memberGrace, Me: m.operator,
	}
	if !m.old {
		v.Partial = m.heard
	}
	for _, o := range c.members {
		v.Stewards = append(v.Stewards, Steward{Operator: o.operator, Alive: true, IgnoresPartial: o.old})
	}
	if c.anySteward {
		v.Me = ident.PublicKey{}
	}
	return v
}

func (c *crowd) catchUp(m *crowdMember) {
	for _, move := range c.moves {
		if c.spreading(move) {
			move.counted[m] = true
		}
	}
}

// work delivers one receipt to one member. An idle steward catches up, and plans.
func (c *crowd) work(m *crowdMember) {
	if len(m.busy) == 0 {
		c.catchUp(m)
		tasks, _ := Plan(c.view(m), 3)
		for _, t := range slices.DeleteFunc(tasks, c.isUnconfirmed) {
			taker := slices.IndexFunc(c.nodes, func(n placement.Candidate) bool { return n.Node == t.To[0].Node })
			claim := custody.Claim{Index: t.To[0].Row, Holder: taker, Time: int64(len(c.moves)), Receipt: segmentName(len(c.moves))}
			move := &crowdMove{t.Segment.CID, claim, map[*crowdMember]bool{}, slices.Clone(c.members)}
			c.random.Shuffle(len(move.unsent), func(i, j int) { move.unsent[i], move.unsent[j] = move.unsent[j], move.unsent[i] })
			c.moves, m.busy = append(c.moves, move), append(m.busy, move)
		}
		return
	}
	move := m.busy[0]
	to := move.unsent[0]
	if move.unsent = move.unsent[1:]; len(move.unsent) == 0 {
		m.busy = m.busy[1:]
	}
	c.show(move, to)
}

// isUnconfirmed is the mover's question before a move.
func (c *crowd) isUnconfirmed(t Task) bool {
	holders := func(s custody.Segment) (nodes []ident.PublicKey) {
		for _, h := range s.Held {
			nodes = append(nodes, key('n', h))
		}
		return nodes
	}
	var answers [][]ident.PublicKey
	for _, m := range c.members {
		s, _ := c.ledger(func(move *crowdMove) bool { return move.counted[m] }).Find(t.Segment.CID)
		answers = append(answers, holders(s))
	}
	confirmed, disputed := placement.HandoverAgreement(holders(t.Segment), answers, len(c.members)-c.faults())
	return !confirmed || disputed
}

// show has a member judge a receipt by its own ledger.
func (c *crowd) show(move *crowdMove, to *crowdMember) {
	v, by := c.view(to), c.nodes[move.Holder].Operator
	ledger := v.Custody.(*custody.Map)
	s, _ := ledger.Find(move.segment)
	if ledger.MayTake(s.Held, move.Index, by, c.code.Share(placement.Operators(c.nodes)), NewJudge(v).Left(s, by)) {
		move.counted[to] = true
	}
}

// margins returns, for each segment, the shards that are left after the loss of the 0, 1, 2... fullest nodes, operators and zones.
func (c *crowd) margins() map[ident.CID][]int {
	all := map[ident.CID][]int{}
	for s := range c.ledger(c.spreading).All() {
		for _, party := range []func(placement.Candidate) string{
			func(n placement.Candidate) string { return string(n.Node[:]) },
			func(n placement.Candidate) string { return string(n.Operator[:]) },
			func(n placement.Candidate) string { return n.Zone },
		} {
			count, left := map[string]int{}, 0
			for _, h := range s.Held {
				if h != custody.Nowhere {
					count[party(c.nodes[h])]++
					left++
				}
			}
			fullest := append(slices.Sorted(maps.Values(count)), make([]int, s.Code.N-len(count))...)
			slices.Sort(fullest)
			for _, n := range slices.Backward(fullest) {
				all[s.CID], left = append(all[s.CID], left), left-n
			}
		}
	}
	return all
}

// run returns the first fall of a margin. Offers come and go for a while, and then stay as they are.
func (c *crowd) run() error {
	const changing = 250
	before, seen := c.margins(), 0
	for step, idle := 0, 0; idle < 2*len(c.members); step++ {
		m := c.members[c.random.IntN(len(c.members))]
		if step < changing {
			c.disturb(m)
		} else {
			m = c.members[step%len(c.members)]
			m.heard = c.offers
		}
		if c.work(m); step < changing || len(m.busy) > 0 || c.hasOpenMove() {
			idle = 0
		} else {
			idle++
		}
		if n := c.countSpreading(); n != seen {
			now := c.margins()
			for segment, was := range before {
				for i := range was {
					if now[segment][i] < was[i] {
						return fmt.Errorf("step %d: a margin has fallen from %v to %v", step, was, now[segment])
					}
				}
			}
			before, seen = now, n
		}
		if step > 20*changing {
			return fmt.Errorf("the drains do not end: %d moves", len(c.moves))
		}
	}
	return nil
}

func (c *crowd) hasOpenMove() bool {
	return slices.ContainsFunc(c.members, func(m *crowdMember) bool { return len(m.busy) > 0 })
}

func (c *crowd) countSpreading() (n int) {
	for _, move := range c.moves {
		if c.spreading(move) {
			n++
		}
	}
	return n
}

// disturb changes an offer, lets a member hear of one or of receipts, or loses a message.
func (c *crowd) disturb(m *crowdMember) {
	node := c.nodes[c.random.IntN(len(c.members))].Node
	switch c.random.IntN(10) {
	case 0:
		c.offers[node] = partial.Read(c.random.IntN(4) > 0, c.random.Int64N(partial.End/4), partial.End-c.random.Int64N(partial.End/4))
	case 1:
		c.catchUp(m)
	case 2:
		if len(m.busy) > 0 && len(m.busy[0].unsent) > 1 {
			m.busy[0].unsent = m.busy[0].unsent[1:]
		}
	case 6: // it pulls a receipt that too few others count
		for _, move := range c.moves {
			if len(move.counted) > 0 && !move.counted[m] {
				c.show(move, m)
			}
		}
	case 3, 4, 5:
		m.heard[node] = c.offers[node]
	}
}

// hasQuorum reports whether the stewards would follow offers at all.
func (c *crowd) hasQuorum() bool {
	old := slices.DeleteFunc(slices.Clone(c.members), func(m *crowdMember) bool { return !m.old })
	return len(old) <= c.faults()
}

var crowds = flag.Int("crowds", 100, "how many vaults TestPartialDrainsLowerNoMarginAndEnd draws")

func TestPartialDrainsLowerNoMarginAndEnd(t *testing.T) {
	t.Parallel()
	moved := 0
	for i := range uint64(*crowds) {
		c := newCrowd(seeded.Seed(t) + i)
		if !c.hasQuorum() {
			continue
		}
		if err := c.run(); err != nil {
			t.Fatalf("vault %d: %v", i, err)
		}
		moved += c.countSpreading()
	}
	if moved < *crowds {
		t.Errorf("only %d shards have moved", moved)
	}
}

// The search must be able to find a fall.
func TestTwoMoversOfOneSegmentAreFound(t *testing.T) {
	t.Parallel()
	for i := range uint64(2000) {
		c := newCrowd(i)
		c.anySteward = true
		if c.hasQuorum() && c.run() != nil {
			return
		}
	}
	t.Error("no margin has fallen")
}

func TestOnlyWholeSegmentsHandShardsOver(t *testing.T) {
	t.Parallel()
	w := newWorld(5)
	segment := w.add(0, erasure.Code{K: 2, N: 4}, 0, 1, 2, 3)
	view := func() View {
		v := w.view()
		v.Partial = partial.Drains{key('n', 1): partial.Whole()}
		return v
	}
	task := only(t, view())
	if !task.Move || !slices.Equal(task.To, []Place{{1, key('n', 4)}}) || !slices.Equal(task.From, []Place{{1, key('n', 1)}}) {
		t.Errorf("the task is %+v", task)
	}
	w.condition[2] = Condition{Silent: 1}
	none(t, view())
	s, _ := w.custody.Find(segment)
	if rows := NewJudge(view()).Left(s, key('o', 4)); rows != nil {
		t.Errorf("members allow rows %v while a holder is silent", rows)
	}
}
