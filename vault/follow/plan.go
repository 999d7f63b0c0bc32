package follow

import (
	"cmp"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/charters"
)

// This file holds the rule of which change is proposed. No step lets an operator hold more of a segment, or lets
// fewer members lie, even if guardians could approve that. A seat changes only for an item that is due.

// Action is what a step does to the charter.
type Action string

// The actions.
const (
	Replace   Action = "replace" // With takes the operator's place
	Move      Action = "move"    // the seat goes to the operator's other node
	Remove    Action = "remove"  // no operator takes its place
	Admit     Action = "admit"   // as a holder, which spends none of the vault's replacements
	Seat      Action = "seat"    // as a member, in a seat that an earlier removal has left empty
	RenewKeys Action = "renew"
)

// Outcome is when a step is taken, or why it is not.
type Outcome string

// The outcomes.
const (
	Included       Outcome = "included" // in Plan.Change
	Later          Outcome = "later"    // it waits longer, so it follows in a request of its own
	NeedsGuardians Outcome = "needs_guardians"
	NeedsOperator  Outcome = "needs_operator"
	Unusable       Outcome = "unusable" // the newcomer takes no shards now
	Unconfirmed    Outcome = "unconfirmed"
	Declined       Outcome = "declined"
)

// Step is what is done about an item. A newcomer that replaces another operator has no step of its own.
type Step struct {
	Item
	Outcome Outcome
	Action  Action   // empty if there is none, even with guardians
	With    Item     // of Replace; its Kind is Arrives for a newcomer, and empty for an admitted operator
	Stays   bool     // the replaced operator stays admitted, because the vault has used up its removals
	Why     []string // the rules that make it wait or need guardians, or why the newcomer is unusable
}

// Newcomer returns the operator that a step brings into the vault.
func (s Step) Newcomer() (Item, bool) {
	if s.With.Kind == Arrives {
		return s.With, true
	}
	return s.Item, s.Kind == Arrives && s.Action != ""
}

// Taken reports whether the step is part of this change or of the one that follows.
func (s Step) Taken() bool { return s.Outcome == Included || s.Outcome == Later }

// reserves reports whether With is free for no other step. A seat that needs guardians keeps its successor meanwhile.
func (s Step) reserves() bool { return s.Taken() || s.Kind == HandsOver }

// Plan is the next change for what is due.
type Plan struct {
	Steps  []Step
	Change charters.Change // of the included steps
	Waits  bool            // Change is a request that has to pass first
	Growth Growth
}

// Has reports whether a step has one of some outcomes.
func (p Plan) Has(outcomes ...Outcome) bool {
	return slices.ContainsFunc(p.Steps, func(s Step) bool { return slices.Contains(outcomes, s.Outcome) })
}

// delay ranks how long a successor waits.
type delay int

const (
	atOnce delay = iota
	approvals
	cooling
	never
)

type planner struct {
	Facts
	due   []Item
	free  []Item // operators that can take a place: newcomers first, then admitted ones without a seat
	taken []Step
}

// Plan gathers what is due into one change. If its steps wait for different times, the change has those that
// pass soonest. It does without the newcomers in skip.
func (f Facts) Plan(skip ...ident.PublicKey) Plan {
	p := planner{Facts: f, due: f.Due()}
	p.findFree(skip)
	var plan Plan
	for _, item := range p.due {
		if item.Kind == Arrives && slices.ContainsFunc(plan.Steps, func(s Step) bool { return s.reserves() && s.With.Key == item.Key }) {
			continue
		}
		s := p.decide(item, slices.Contains(skip, item.Key))
		if s.Taken() {
			p.taken = append(p.taken, s)
		}
		if s.reserves() {
			p.free = slices.DeleteFunc(p.free, func(i Item) bool { return i.Key == s.With.Key })
		}
		if s.Outcome != "" {
			plan.Steps = append(plan.Steps, s)
		}
	}
	p.include(&plan)
	plan.Growth = p.growth(plan.Steps)
	return plan
}

func (p *planner) findFree(skip []ident.PublicKey) {
	p.free = slices.DeleteFunc(p.takers(p.due), func(i Item) bool { return i.Kind == Arrives && slices.Contains(skip, i.Key) })
	p.free = slices.DeleteFunc(p.free, func(i Item) bool { _, why := p.nodeOf(i.Key); return why != "" })
}

// decide returns the best step for an item, after the steps taken so far. One without an outcome is not needed.
func (p *planner) decide(item Item, skipped bool) Step {
	_, obstacle := p.nodeOf(item.Key)
	switch {
	case item.Declined:
		return Step{Item: item, Outcome: Declined}
	case item.Kind == Renew && slices.ContainsFunc(p.taken, func(s Step) bool { return s.Key == item.Key }):
		return Step{}
	case item.Kind == HandsOver && len(p.free) == 0:
		return Step{}
	case item.Kind == Renew:
		return Step{Item: item, Action: RenewKeys, Outcome: Later}
	case item.Kind == Arrives && obstacle != "":
		return Step{Item: item, Outcome: Unusable, Why: []string{obstacle.Text()}}
	case item.Kind == Arrives && skipped:
		return Step{Item: item, Outcome: Unconfirmed}
	}
	best, least := Step{Item: item, Outcome: NeedsOperator}, never+1
	for _, s := range p.options(item) {
		w, sound := p.judge(append(slices.Clone(p.taken), s))
		// A lesser step is for a vault in which the better one can never pass.
		if d := delayOf(w); sound && d < least && (least >= never || s.Action == best.Action && s.Stays == best.Stays) {
			best, least = s, d
			best.Outcome, best.Why = Later, w.Why()
		}
	}
	if least == never {
		best.Outcome = NeedsGuardians
	}
	return best
}

// options lists the steps for an item, the best first.
func (p *planner) options(item Item) (all []Step) {
	next := p.after(p.taken)
	_, seat := next.Member(item.Key)
	switch {
	case item.Kind == HandsOver:
		return []Step{{Item: item, Action: Replace, With: p.free[0]}}
	case item.Kind == NewNode:
		return []Step{{Item: item, Action: Move}}
	case item.Kind == Arrives && len(next.Members) < len(p.Chain.Base().Members):
		return []Step{{Item: item, Action: Seat}, {Item: item, Action: Admit}}
	case item.Kind == Arrives:
		return []Step{{Item: item, Action: Admit}}
	}
	var staying []Step
	for _, with := range p.successorsOf(item) {
		if with.Kind == Arrives || seat {
			all = append(all, Step{Item: item, Action: Replace, With: with})
		}
		if seat {
			staying = append(staying, Step{Item: item, Action: Replace, With: with, Stays: true})
		}
	}
	all = append(all, staying...)
	if item.Kind != Gone { // it may come back, and a vault is not shrunk on a guess
		all = append(all, Step{Item: item, Action: Remove})
	}
	return all
}

// judge says what some steps wait for, and whether they leave the vault as strong as it is.
func (p *planner) judge(steps []Step) (w ledger.Waiting, sound bool) {
	next, leaving := p.after(steps), 0
	w = p.Chain.Waiting(next, p.Now)
	for _, i := range p.due {
		if (i.Kind == Leaves || i.Kind == Gone) && next.Admits(i.Key) {
			leaving++
		}
	}
	_, adds := steps[len(steps)-1].Newcomer()
	roomy := adds || steps[len(steps)-1].Action == Move || hasRoom(p.Chain, next, leaving)
	return w, roomy && !slices.ContainsFunc(w.Lowers, func(r ledger.Reason) bool { return r.Rule == ledger.RuleThin || r.Rule == ledger.RuleFaults })
}

func delayOf(w ledger.Waiting) delay {
	switch {
	case w.Check() != nil:
		return never
	case !w.Waits():
		return atOnce
	case w.Needs() == ledger.NeedsApprovals:
		return approvals
	}
	return cooling
}

// include puts the steps that pass soonest into the plan's change.
func (p *planner) include(plan *Plan) {
	held := p.heldBack()
	for limit := atOnce; limit < never; limit++ {
		var steps []Step
		for i, s := range plan.Steps {
			if !s.Taken() || slices.Contains(held, s.Key) {
				continue
			}
			w, sound := p.judge(append(slices.Clone(steps), s))
			if delayOf(w) <= limit && (sound || s.Action == RenewKeys) {
				plan.Steps[i].Outcome, plan.Steps[i].Why, plan.Waits = Included, w.Why(), w.Waits()
				steps = append(steps, s)
			}
		}
		if len(steps) > 0 {
			plan.Change = p.changeOf(steps)
			return
		}
	}
}

// heldBack returns the newcomers that have arrived since the other steps were requested. A charter for
// them would void that request, and its wait would begin again.
func (p *planner) heldBack() (held []ident.PublicKey) {
	sameSeat := func(a, b ledger.Member) bool { return a.Operator == b.Operator && a.Node == b.Node }
	for n := len(p.taken); n > 0; n-- {
		next := p.after(p.taken[:n])
		if p.Chain.Waiting(next, p.Now).Waits() && slices.ContainsFunc(p.Requested, func(c ledger.Charter) bool {
			return slices.EqualFunc(c.Members, next.Members, sameSeat) && slices.Equal(c.Admitted, next.Admitted)
		}) {
			return held
		}
		if kind := p.taken[n-1].Kind; kind != Arrives && kind != HandsOver {
			break
		}
		held = append(held, p.taken[n-1].Key)
	}
	return nil
}

// changeOf words steps as a change. Every change renews the vote keys; Renew would make it fail for a member that gives none.
func (p *planner) changeOf(steps []Step) charters.Change {
	c := charters.Change{Replace: map[ident.PublicKey]ident.PublicKey{}, Renew: true}
	for _, s := range steps {
		_, seat := p.Chain.Current().Member(s.Key)
		c.Renew = c.Renew && s.Action == RenewKeys
		switch {
		case s.Action == Move, s.Action == Replace && seat:
			c.Replace[s.Key] = cmp.Or(s.With.Key, s.Key)
		case s.Action == Admit, s.Action == Replace:
			c.Admit = append(c.Admit, cmp.Or(s.With.Key, s.Key))
		case s.Action == Seat:
			c.Add = append(c.Add, s.Key)
		}
		if s.Stays {
			c.Admit = append(c.Admit, s.Key)
		} else if s.Action == Replace || s.Action == Remove {
			c.Expel = append(c.Expel, s.Key)
		}
	}
	return c
}

// after returns the charter that some steps make, as far as the rules of waiting read it.
func (p *planner) after(steps []Step) ledger.Charter {
	c, next := p.changeOf(steps), successor(p.Chain)
	next.Members = slices.DeleteFunc(next.Members, func(m ledger.Member) bool {
		_, replaced := c.Replace[m.Operator]
		return replaced || slices.Contains(c.Expel, m.Operator)
	})
	for _, o := range c.Replace {
		c.Add = append(c.Add, o)
	}
	for _, o := range c.Add {
		n, _ := p.nodeOf(o)
		next.Members = append(next.Members, ledger.Member{Operator: o, Name: n.Name, Node: n.Node, Vote: n.Vote, Zone: n.Zone})
	}
	slices.SortFunc(next.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
	next.Admitted = slices.DeleteFunc(append(next.Admitted, c.Admit...), func(o ident.PublicKey) bool { return slices.Contains(c.Expel, o) })
	slices.SortFunc(next.Admitted, ident.PublicKey.Compare)
	next.Admitted = slices.Compact(next.Admitted)
	return next
}
