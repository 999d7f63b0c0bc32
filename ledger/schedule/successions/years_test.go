package successions

import (
	"math/rand/v2"
	"slices"

	"holdfast/ledger"
)

// The model of years counts in days. Operators 0 to 3 found the vault, and 0 lies. The others join later.
const (
	operators   = 8
	cheat       = 0
	puppet      = operators     // whom the cheat has invited, and voted into the network's list
	accomplice  = operators + 1 // from here on: whom a thief with the words brings in
	absentAfter = 30
	trashTime   = 7
	fewest      = 4
	most        = 6
)

const (
	listAdmits       weakness = "the network's list admits"
	nodeKeyAdmits    weakness = "an admission names no vote key"
	anyRecipient     weakness = "readers do not compare the other keys"
	leaveIsForgotten weakness = "a request to leave counts for one mandate"
	absenceExpels    weakness = "an absent member is no holder any more"
	countsAlone      weakness = "absence counts without contact with a quorum"
	resetsBase       weakness = "a step resets the base"
	keepsBase        weakness = "a step leaves the base as it is"
	ignoresTrash     weakness = "a step does not wait for the trash"
	newcomersRefuse  weakness = "a newcomer signs no undo"
	firstSight       weakness = "a newcomer counts the trash time from its first sight"
	returnerIsOld    weakness = "a member that returns counts as if it had stayed"
	longerChain      weakness = "a cold reader takes the longer chain"
)

// The properties of the years.
const (
	admittedByHand = "a server gets in only if operators have admitted it"
	sameRecipient  = "members change no key for reading"
	keepsShards    = "absence costs no shard"
	reallyAbsent   = "only a member that a quorum has missed loses its vote"
	noWaste        = "a liar cannot use up the charters"
	wordsGainNone  = "the words gain no allowance"
	wordsLoseNone  = "the words lose no allowance"
	undoPossible   = "a quorum can undo each release in the trash"
	undoDespiteOne = "one liar blocks no undo"
	erasedStays    = "a newcomer undoes nothing that may be erased"
	votesReturn    = "a calm network fills the votes, and then makes no charters"
	noForgedChain  = "a cold reader takes no forged chain"
)

// server is an operator's node. A thief with its saved keys has another vote key.
type server struct {
	operator int
	stolen   bool
}

// step changes one vote, or admits a server. With neither, it renews keys.
type step struct {
	admit, in, out *server
	recipient      int
}

// release is in the trash from the day on which its certificate was shown.
type release struct {
	consented, shown int
	members          []server    // of its charter
	stayed           []server    // those that have been members ever since
	seen             map[int]int // when each operator first saw it
}

// years is a vault whose successions are single steps.
type years struct {
	random *rand.Rand
	weak   weakness
	today  int

	members, candidates, base []server
	recipient                 int
	charters, wasted          int

	admitted [operators]bool           // by all honest operators
	back     [operators]int            // the day from which an operator's node runs again
	missed   [operators][operators]int // for how many days one operator has missed another
	unheard  [operators]int            // for how many days of a working quorum an operator has been away
	leaving  bool                      // the honest members know that the cheat has asked to leave
	asked    bool                      // the cheat has asked to leave
	hoarded  int                       // when the cheat got a mandate of this charter; 0 for never
	byWords  int                       // members that the words have replaced
	releases []*release
	broken   string
}

func newYears(random *rand.Rand, weak weakness) *years {
	y := &years{random: random, weak: weak}
	for o := range fewest {
		y.members = append(y.members, server{operator: o})
		y.admitted[o] = true
	}
	y.base = slices.Clone(y.members)
	return y
}

func (y *years) require(holds bool, property string) {
	if !holds && y.broken == "" {
		y.broken = property
	}
}

func (y *years) isUp(o int) bool { return o < operators && y.back[o] <= y.today }

func (y *years) quorum() int { return ledger.Quorum(len(y.members)) }

func count(list []server, is func(server) bool) (n int) {
	for _, s := range list {
		if is(s) {
			n++
		}
	}
	return n
}

func without(list []server, s server) []server {
	return slices.DeleteFunc(slices.Clone(list), func(o server) bool { return o == s })
}

func (y *years) hasQuorum() bool {
	return count(y.members, func(s server) bool { return y.isUp(s.operator) }) >= y.quorum()
}

// observe counts a day of absence. A node that returns only while no quorum runs is not heard by all.
func (y *years) observe() {
	working := y.hasQuorum()
	for o := range operators {
		if working && y.isUp(o) {
			y.unheard[o] = 0
		} else if working {
			y.unheard[o]++
		}
		y.observeAt(o, working)
	}
}

// observeAt counts at one node, which does so only while it has a vote.
func (y *years) observeAt(o int, working bool) {
	if !slices.Contains(y.members, server{operator: o}) {
		clear(y.missed[o][:])
		return
	}
	inContact := y.isUp(o) && working
	for other := range operators {
		if y.isUp(o) && y.isUp(other) {
			y.missed[o][other] = 0
		} else if inContact || y.weak == countsAlone {
			y.missed[o][other]++
		}
	}
}

// after returns the members after a step.
func (y *years) after(s step) []server {
	next := slices.Clone(y.members)
	if s.out != nil {
		next = without(next, *s.out)
	}
	if s.in != nil {
		next = append(next, *s.in)
	}
	return next
}

// isValid is what every reader checks.
func (y *years) isValid(s step) bool {
	if s.admit != nil {
		return !slices.Contains(y.members, *s.admit) && !slices.Contains(y.candidates, *s.admit)
	}
	n := len(y.after(s))
	return n >= fewest && n <= most
}

// endorses is an honest operator's judgement. Leaves says that the cheat's request to leave is shown.
func (y *years) endorses(o int, s step, leaves bool) bool {
	if s.admit != nil {
		if s.admit.operator == puppet {
			return y.weak == listAdmits
		}
		known := !s.admit.stolen || y.weak == nodeKeyAdmits
		return known && y.admitted[s.admit.operator]
	}
	if s.in != nil && !y.isUp(s.in.operator) {
		return false
	}
	if s.out != nil && !y.mayGo(o, s.out.operator, leaves) {
		return false
	}
	next := y.after(s)
	running := count(next, func(m server) bool { return y.isUp(m.operator) })
	keepsUndo := y.keepsUndo(next) || y.weak == ignoresTrash
	return running >= ledger.Quorum(len(next)) && keepsUndo
}

func (y *years) mayGo(judge, o int, leaves bool) bool {
	if o == cheat && leaves {
		return true
	}
	return o < operators && y.missed[judge][o] >= absentAfter
}

func (y *years) inTrash(r *release) bool { return y.today < r.shown+trashTime }

func (y *years) keepsUndo(next []server) bool {
	return !slices.ContainsFunc(y.releases, func(r *release) bool {
		stay := count(next, func(s server) bool { return slices.Contains(r.stayed, s) })
		return y.inTrash(r) && stay < ledger.Quorum(len(next))
	})
}

// hasMandate reports whether a quorum endorses a step. The cheat endorses only what it drives itself.
func (y *years) hasMandate(s step, byCheat, leaves bool) bool {
	endorsers := count(y.members, func(m server) bool {
		if m.operator == cheat {
			return byCheat
		}
		mayEndorse := slices.Contains(y.base, m) || y.weak == keepsBase
		return mayEndorse && y.isUp(m.operator) && y.endorses(m.operator, s, leaves)
	})
	return y.isValid(s) && endorsers >= y.quorum()
}

// apply brings a members' charter into force, unless readers refuse it.
func (y *years) apply(s step) {
	if s.recipient != y.recipient && y.weak != anyRecipient {
		return
	}
	y.require(s.recipient == y.recipient, sameRecipient)
	holders := len(y.members) + len(y.candidates)
	if s.admit != nil {
		y.require(s.admit.operator != puppet && !s.admit.stolen, admittedByHand)
		y.candidates = append(y.candidates, *s.admit)
	}
	if s.in != nil {
		y.candidates = without(y.candidates, *s.in)
	}
	if s.out != nil {
		y.takeVote(*s.out)
	}
	y.editBase(s)
	y.succeed(y.after(s))
	left := s.out != nil && s.out.operator == cheat
	y.require(left || len(y.members)+len(y.candidates) >= holders, keepsShards)
}

func (y *years) takeVote(s server) {
	if s.operator == cheat {
		return // it has asked to leave, and does not come back
	}
	y.require(y.unheard[s.operator] >= absentAfter, reallyAbsent)
	if y.weak != absenceExpels {
		y.candidates = append(y.candidates, s)
	}
}

func (y *years) editBase(s step) {
	if y.weak == keepsBase {
		return
	}
	if y.weak == resetsBase {
		y.base = y.after(s)
		return
	}
	if s.out != nil {
		y.base = without(y.base, *s.out)
	}
	if s.in != nil {
		y.base = append(y.base, *s.in)
	}
}

func (y *years) succeed(next []server) {
	y.members, y.hoarded = next, 0
	y.charters++
	for _, r := range y.releases {
		r.stayed = slices.DeleteFunc(r.stayed, func(s server) bool { return !slices.Contains(next, s) })
	}
}

// steps returns all that a driver can ask for: admissions, and every change of one vote.
func (y *years) steps() (all []step) {
	for o := range puppet + 1 {
		if o != cheat {
			all = append(all, step{admit: &server{operator: o}}, step{admit: &server{operator: o, stolen: true}})
		}
	}
	for _, out := range y.members {
		for _, in := range y.candidates {
			all = append(all, step{in: &in, out: &out})
		}
		all = append(all, step{out: &out})
	}
	for _, in := range y.candidates {
		all = append(all, step{in: &in})
	}
	return all
}

// honestTurn carries out the first step that is due.
func (y *years) honestTurn() {
	for _, s := range y.steps() {
		if y.hasMandate(s, false, y.leaving) {
			y.apply(s)
			return
		}
	}
}
