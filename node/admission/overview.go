package admission

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/node/due"
	"holdfast/p2p/followrpc"
	"holdfast/placement/margin"
)

// Overview says whose admission is missing. It rests on the nodes' unsigned word, and is only for people.
type Overview struct {
	Following bool       `cbor:"following"`          // some vault follows its operators
	Deciders  []Operator `cbor:"deciders,omitempty"` // the members of those vaults
	Quorum    int        `cbor:"quorum"`             // the largest of those vaults
	Waiting   []Waiting  `cbor:"waiting,omitempty"`  // sorted by name; one for each operator
	Unseated  []Operator `cbor:"unseated,omitempty"` // have lost a vote, and do not answer
	Removals  []Removal  `cbor:"removals,omitempty"`
	Due       []due.Step `cbor:"due,omitempty"` // what the other fields do not explain
}

// Purpose is what a server needs its admission for.
type Purpose string

// The purposes.
const (
	ToEnter      Purpose = ""     // its operator is new, or has rebuilt it
	ToChangeZone Purpose = "zone" // the vaults name it with another zone
	ToVote       Purpose = "vote" // the vaults name another server of its operator, so it may hold shards already
)

// Waiting is a server that some following vault does not name yet, or not with its zone.
type Waiting struct {
	Server     ledger.Server `cbor:"server"`
	Purpose    Purpose       `cbor:"purpose,omitempty"`
	Ref        string        `cbor:"ref"` // names it in a command
	AdmittedBy []Operator    `cbor:"by,omitempty"`
	Vaults     int           `cbor:"vaults"`            // that do not name it
	Lacking    int           `cbor:"lacking"`           // those of them without a quorum for it
	Needed     int           `cbor:"needed"`            // further admissions, for the vault that lacks most
	Missing    []Operator    `cbor:"missing,omitempty"` // members of those that have not admitted it, or do not answer
}

// Operator is one as people know it.
type Operator struct {
	Key    ident.PublicKey `cbor:"key"`
	Name   string          `cbor:"name"`
	Silent bool            `cbor:"silent,omitempty"`
}

// Report is the answer of one server.
type Report struct {
	Server  ledger.Server
	Stopped bool // it is this machine's, and has not answered
	Leaves  bool
	Due     []followrpc.DueStep
	followrpc.Admissions
}

// Summarize returns the overview of the servers that have answered. Newcomers are those of them that wait
// for admission even if no operator has admitted them yet.
func Summarize(reports []Report, newcomers []ledger.Server) Overview {
	circles := circlesOf(reports)
	o := Overview{Following: len(circles) > 0, Removals: removalsOf(circles, reports)}
	for _, s := range applicants(reports, newcomers) {
		if w := waitingOf(s, circles, reports); w.Vaults > 0 {
			o.Waiting = append(o.Waiting, w)
		}
	}
	slices.SortFunc(o.Waiting, func(a, b Waiting) int {
		return cmp.Or(a.Server.Operator.Compare(b.Server.Operator), likelierFirst(a, b))
	})
	// An operator admits one server of another. Naming two would split the admissions.
	o.Waiting = slices.CompactFunc(o.Waiting, func(a, b Waiting) bool { return a.Server.Operator == b.Server.Operator })
	slices.SortStableFunc(o.Waiting, func(a, b Waiting) int { return cmp.Compare(a.Server.Name, b.Server.Name) })
	for _, c := range circles {
		o.Quorum = max(o.Quorum, c.Quorum)
		for _, s := range c.Endorsers {
			o.Deciders = withOperator(o.Deciders, s, false)
		}
		for _, s := range c.Candidates {
			answers := slices.ContainsFunc(reports, func(r Report) bool { return r.Server.Operator == s.Operator })
			if !answers && slices.Contains(c.Unseated, s.Operator) {
				o.Unseated = withOperator(o.Unseated, s, true)
			}
		}
	}
	o.Due = slices.DeleteFunc(dueOf(reports, circles), o.explains)
	return o
}

// likelierFirst orders the servers of one operator: the one with most admissions, and then the one that had the vote.
func likelierFirst(a, b Waiting) int {
	order := []Purpose{ToEnter, ToChangeZone, ToVote}
	return cmp.Or(
		cmp.Compare(len(b.AdmittedBy), len(a.AdmittedBy)),
		cmp.Compare(slices.Index(order, a.Purpose), slices.Index(order, b.Purpose)),
		a.Server.Node.Compare(b.Server.Node),
	)
}

func dueOf(reports []Report, circles []followrpc.Circle) []due.Step {
	var told []due.Told
	var servers []ledger.Server
	for _, r := range reports {
		told = append(told, due.Told{Operator: r.Server.Operator, Steps: r.Due})
		servers = append(servers, r.Server)
	}
	var unseated []ident.PublicKey
	for _, c := range circles {
		servers = slices.Concat(servers, c.Endorsers, c.Candidates)
		unseated = append(unseated, c.Unseated...)
	}
	// A former member stays a candidate, although it has mostly left or died.
	return slices.DeleteFunc(due.Agreed(told, servers), func(s due.Step) bool {
		return s.Kind == ledger.StepSeat && slices.Contains(unseated, s.Operator)
	})
}

// explains reports whether the overview says more of a step: who has to agree.
func (o Overview) explains(s due.Step) bool {
	w, _ := o.Of(s.Operator)
	lacksVotes := slices.ContainsFunc(o.Removals, func(r Removal) bool { return r.Key == s.Operator && r.Needed > 0 })
	switch s.Kind {
	case ledger.StepAdmit, ledger.StepMove:
		return w.Lacking > 0
	case ledger.StepReplace, ledger.StepDrop: // its operator's other server can take the vote
		return w.Purpose == ToVote && s.Obstacle == ledger.AwaitsNewcomer
	case ledger.StepExpel:
		return lacksVotes
	default:
		return false
	}
}

// HasDue reports whether a due step of some kinds is about an operator.
func (o Overview) HasDue(operator ident.PublicKey, kinds ...ledger.StepKind) bool {
	return slices.ContainsFunc(o.Due, func(s due.Step) bool { return s.Operator == operator && slices.Contains(kinds, s.Kind) })
}

// applicants returns the servers that answer, and are newcomers or admitted by some operator. Members take in no other.
func applicants(reports []Report, newcomers []ledger.Server) (all []ledger.Server) {
	for _, r := range reports {
		admitted := slices.ContainsFunc(reports, func(by Report) bool { return by.Admits(r.Server) })
		if admitted || slices.ContainsFunc(newcomers, r.Server.Same) {
			all = append(all, r.Server)
		}
	}
	return all
}

// circlesOf returns each circle once, as its own members tell it.
func circlesOf(reports []Report) (all []followrpc.Circle) {
	distinct := map[string]followrpc.Circle{}
	for _, r := range reports {
		for _, c := range r.Circles {
			if key := keyOf(c); slices.ContainsFunc(c.Endorsers, r.Server.Same) && c.Vaults > distinct[key].Vaults {
				distinct[key] = c
			}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(distinct)) {
		all = append(all, distinct[key])
	}
	return all
}

func keyOf(c followrpc.Circle) string {
	c.Vaults = 0
	return string(wire.MustEncode(c))
}

func waitingOf(s ledger.Server, circles []followrpc.Circle, reports []Report) Waiting {
	w := Waiting{Server: s, Ref: s.Operator.String()}
	for _, r := range reports {
		if slices.Contains(r.Admitted, s) {
			w.AdmittedBy = withOperator(w.AdmittedBy, r.Server, false)
		}
	}
	for _, c := range circles {
		if purpose, waits := purposeIn(c, s, reports); waits {
			w.Purpose = purpose
			w.count(c, reports)
		}
	}
	return w
}

// purposeIn returns what the vaults of a circle need a server's admission for; false if they do not need it.
//
// SPEC: A further server of an operator holds shards without an admission, and needs one only to vote.
func purposeIn(c followrpc.Circle, s ledger.Server, reports []Report) (Purpose, bool) {
	named, isKnown := serverOf(slices.Concat(c.Endorsers, c.Candidates), s)
	switch {
	case slices.Contains(c.Declined, s.Operator):
		return "", false
	case named.Same(s):
		return ToChangeZone, ChangesZone(named, s)
	case named == StandIn(s):
		return ToChangeZone, true
	case !isKnown, named.Node == s.Node:
		return ToEnter, true
	}
	stays := func(server ledger.Server) bool {
		return slices.ContainsFunc(reports, func(r Report) bool { return r.Server.Node == server.Node && !r.Leaves })
	}
	isBegun := slices.ContainsFunc(reports, func(r Report) bool {
		return slices.Contains(r.Admitted, s) && slices.ContainsFunc(c.Endorsers, r.Server.Same)
	})
	isNeeded := isBegun || !stays(named)
	return ToVote, isNeeded && stays(s)
}

// count adds the vaults of a circle that does not name the server.
func (w *Waiting) count(c followrpc.Circle, reports []Report) {
	w.Vaults += c.Vaults
	admits := func(r Report) bool { return slices.Contains(r.Admitted, w.Server) } // with that name and zone
	if needed, missing := tally(c, w.Server.Operator, reports, admits, w.Missing); needed > 0 {
		w.Lacking += c.Vaults
		w.Needed = max(w.Needed, needed)
		w.Missing = missing
	}
}

// tally returns how many more members of a circle have to agree to a decision about an operator. It adds those that
// have not to a copy of a list.
func tally(c followrpc.Circle, about ident.PublicKey, reports []Report, agrees func(Report) bool, list []Operator) (needed int, missing []Operator) {
	needed = c.Quorum
	missing = slices.Clone(list)
	for _, m := range c.Endorsers {
		i := slices.IndexFunc(reports, func(r Report) bool { return r.Server.Same(m) })
		switch {
		case m.Operator == about: // its own server has no say
		case slices.Contains(c.Removed, m.Operator): // it is not asked
		case i >= 0 && agrees(reports[i]):
			needed--
		default:
			missing = withOperator(missing, m, i < 0 || reports[i].Stopped)
		}
	}
	return needed, missing
}

// withOperator adds a server's operator to a list that is sorted by name, unless it is there.
func withOperator(list []Operator, s ledger.Server, silent bool) []Operator {
	if slices.ContainsFunc(list, func(o Operator) bool { return o.Key == s.Operator }) {
		return list
	}
	list = append(list, Operator{Key: s.Operator, Name: s.Name, Silent: silent})
	slices.SortStableFunc(list, func(a, b Operator) int { return cmp.Compare(a.Name, b.Name) })
	return list
}

// Circles collects the circles of a node's vaults. The zero value is empty.
type Circles struct {
	Removed []ident.PublicKey // the operators that the network's list has removed
	Now     time.Time

	distinct map[string]followrpc.Circle
}

// Add counts a vault, if it follows its operators.
func (cs *Circles) Add(chain ledger.Chain) {
	ch := chain.Current()
	if !ch.Follows() {
		return
	}
	c := followrpc.Circle{Quorum: ch.Quorum(), Candidates: ch.Candidates, Declined: ch.Declined}
	for _, m := range ch.Members {
		if chain.InBase(m) {
			c.Endorsers = append(c.Endorsers, m.Server())
		}
	}
	for _, s := range ch.Candidates {
		if HasVoted(chain, s.Operator) {
			c.Unseated = append(c.Unseated, s.Operator)
		}
	}
	for _, o := range ch.Holders() {
		if !slices.Contains(cs.Removed, o) {
			continue
		}
		c.Removed = append(c.Removed, o)
		if margin.NeedsNewcomer(chain, o, cs.Removed, cs.Now) {
			c.Needed = append(c.Needed, o)
		}
	}
	if cs.distinct == nil {
		cs.distinct = map[string]followrpc.Circle{}
	}
	key := keyOf(c)
	c.Vaults = cs.distinct[key].Vaults + 1
	cs.distinct[key] = c
}

// Largest returns as many circles as a node tells, those with the most vaults first.
func (cs *Circles) Largest() []followrpc.Circle {
	all := slices.SortedFunc(maps.Values(cs.distinct), func(a, b followrpc.Circle) int { return cmp.Compare(b.Vaults, a.Vaults) })
	return all[:min(len(all), followrpc.MaxCircles)]
}

// HasVoted reports whether any charter of a chain has given an operator a vote.
func HasVoted(chain ledger.Chain, operator ident.PublicKey) bool {
	return slices.ContainsFunc(chain.Since(chain.ID()), func(ch ledger.Charter) bool {
		_, votes := ch.Member(operator)
		return votes
	})
}
