package successions

import (
	"math/rand/v2"
	"slices"
	"testing"

	"holdfast/internal/dev/seeded"
)

// cheatsTurn lets the lying member ask for any step. It carries a mandate out, alters it, or hoards it.
func (y *years) cheatsTurn() {
	if !slices.Contains(y.members, server{operator: cheat}) {
		return
	}
	if y.hoarded > 0 && y.hasQuorum() { // it shows a stale mandate, and gets a renewal
		y.succeed(y.members)
		return
	}
	y.asked = y.asked || y.random.IntN(400) == 0
	all := y.steps()
	for range 8 {
		s := all[y.random.IntN(len(all))]
		if !y.hasMandate(s, true, y.asked) {
			continue
		}
		if s.out != nil && s.out.operator == cheat {
			y.leaving = y.weak != leaveIsForgotten
			y.hoarded = y.today
			// Where the honest members alone are no quorum, it can waste the year's charters, or stop the vault.
			if y.hasMandate(s, false, true) {
				y.wasted++
			}
			y.require(y.wasted <= 24, noWaste)
			return
		}
		s.recipient += y.random.IntN(2)
		y.apply(s)
		return
	}
}

// useWords lets a thief with the owner's key replace a member by his accomplice, as far as the base allows.
func (y *years) useWords() {
	strangers := count(y.members, func(s server) bool { return !slices.Contains(y.base, s) })
	y.require(strangers == 0 || y.byWords > 0, wordsLoseNone)
	out := y.members[y.random.IntN(len(y.members))]
	next := y.after(step{out: &out, in: &server{operator: accomplice + y.byWords}})
	if strangers > 0 || !y.hasQuorum() || !y.keepsUndo(next) {
		return
	}
	y.byWords++
	y.succeed(next)
	y.require(y.byWords <= 1, wordsGainNone)
}

// releaseSomething certifies a release. A thief may have withheld its certificate, under the charter in force.
func (y *years) releaseSomething() {
	y.releases = append(y.releases, &release{
		consented: y.today - trashTime*y.random.IntN(2), shown: y.today,
		members: y.members, stayed: slices.Clone(y.members), seen: map[int]int{},
	})
}

// signsUndo reports whether an honest member would sign the undo of a release today, once it runs.
func (y *years) signsUndo(s server, r *release) bool {
	seen, ok := r.seen[s.operator]
	inOwnTime := !ok || y.today < seen+trashTime
	returned := y.weak == returnerIsOld && slices.Contains(r.members, s)
	if slices.Contains(r.stayed, s) || returned || y.weak == firstSight {
		return inOwnTime
	}
	return y.weak != newcomersRefuse && y.today < r.consented+trashTime
}

func (y *years) checkUndos() {
	for _, r := range y.releases {
		signers := 0
		for _, s := range y.members {
			if _, seen := r.seen[s.operator]; !seen && y.isUp(s.operator) {
				r.seen[s.operator] = y.today
			}
			if s.operator == cheat || !y.signsUndo(s, r) {
				continue
			}
			signers++
			y.require(y.inTrash(r) || slices.Contains(r.stayed, s), erasedStays)
		}
		if !y.inTrash(r) {
			continue
		}
		cheats := count(r.stayed, func(s server) bool { return s.operator == cheat })
		y.require(signers+cheats >= y.quorum(), undoPossible)
		y.require(signers >= y.quorum() || r.consented < r.shown, undoDespiteOne)
	}
	y.releases = slices.DeleteFunc(y.releases, func(r *release) bool { return y.today > r.shown+3*absentAfter })
}

// readCold lets a reader without memory choose between the true chain and one that the founders forge from their kept keys.
func (y *years) readCold() {
	forged := y.random.IntN(2 * (y.charters + 1))
	takesForged := forged > y.charters && y.weak == longerChain // otherwise it stops, and asks a person
	y.require(!takesForged, noForgedChain)
}

// happen plays the events of one day. A split is the absence of several nodes at once.
func (y *years) happen(thief bool) {
	switch y.random.IntN(60) {
	case 0:
		for range 1 + y.random.IntN(operators) {
			y.admitted[y.random.IntN(operators)] = true
		}
	case 1:
		until := y.today + []int{3, 20, 40, 70}[y.random.IntN(4)]
		for _, other := range y.random.Perm(operators - 1)[:1+y.random.IntN(3)] {
			y.back[1+other] = until + y.random.IntN(3)
		}
	case 2:
		if thief {
			y.useWords()
		}
	case 3, 4, 5, 6, 7, 8:
		if y.hasQuorum() {
			y.releaseSomething()
		}
	}
}

func (y *years) pass() {
	y.today++
	y.observe()
	y.honestTurn()
	y.checkUndos()
}

func (y *years) play() {
	thief := y.random.IntN(3) == 0
	if y.random.IntN(2) == 0 { // a founder is gone before the first newcomer arrives
		y.back[1] = 365
		for range absentAfter {
			y.pass()
		}
	}
	for range 2 * 365 {
		y.happen(thief)
		y.cheatsTurn()
		y.pass()
	}
	y.readCold()
	if y.byWords > 0 { // a stranger beside the liar leaves no mandate
		return
	}
	for o := range operators {
		y.admitted[o], y.back[o] = true, 0
	}
	for range absentAfter {
		y.pass()
	}
	charters := y.charters
	y.pass()
	y.require(len(y.members) == most && y.charters == charters, votesReturn)
}

// searchYears plays vaults until the wanted property is broken, and returns how often each was.
func searchYears(t *testing.T, weak weakness, wanted string, vaults int) (broken map[string]int, charters int) {
	seed := seeded.Seed(t)
	broken = map[string]int{}
	for i := 0; i < vaults && broken[wanted] == 0; i++ {
		y := newYears(rand.New(rand.NewPCG(seed, uint64(i))), weak)
		y.play()
		charters += y.charters
		if y.broken != "" {
			broken[y.broken]++
		}
	}
	return broken, charters
}

func TestYearsOfMembers(t *testing.T) {
	t.Parallel()
	vaults := *schedules / 200
	if broken, charters := searchYears(t, sound, "", vaults); len(broken) > 0 || charters < 5*vaults {
		t.Errorf("%d charters in %d vaults, and broken: %v", charters, vaults, broken)
	}
}

func TestAttacksAreFound(t *testing.T) {
	for weak, breaks := range map[weakness]string{
		listAdmits:       admittedByHand,
		nodeKeyAdmits:    admittedByHand,
		anyRecipient:     sameRecipient,
		leaveIsForgotten: noWaste,
		absenceExpels:    keepsShards,
		countsAlone:      reallyAbsent,
		resetsBase:       wordsGainNone,
		keepsBase:        wordsLoseNone,
		ignoresTrash:     undoPossible,
		newcomersRefuse:  undoDespiteOne,
		firstSight:       erasedStays,
		returnerIsOld:    erasedStays,
		longerChain:      noForgedChain,
	} {
		t.Run(string(weak), func(t *testing.T) {
			t.Parallel()
			if broken, _ := searchYears(t, weak, breaks, 2000); broken[breaks] == 0 {
				t.Errorf("the search finds no breach of %q: %v", breaks, broken)
			}
		})
	}
}
