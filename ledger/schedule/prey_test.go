package schedule

import (
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file says what a thief of the words must not get. It asks none of the rules under test.

// prey says what the last of these charters gives the thief, together with as many liars as the
// first withstands; empty for nothing.
func (t *thief) prey(charters []ledger.Charter) string {
	for _, judge := range []func([]ledger.Charter) string{t.shardsWon, t.holdersLost, t.votesWon, settingsWon} {
		if got := judge(charters); got != "" {
			return got
		}
	}
	return ""
}

// shardsWon looks at the data of every charter. Operators keep what they got while they were fewest.
func (t *thief) shardsWon(charters []ledger.Charter) string {
	first, now := charters[0], charters[len(charters)-1]
	strangers := count(t.strangers, func(m ledger.Member) bool { return now.Admits(m.Operator) })
	fewest := now.Operators()
	for _, c := range slices.Backward(charters) {
		fewest = min(fewest, c.Operators())
		enough := enoughToDestroy(c.Code, fewest)
		// One stranger is always possible: see "What is not defended".
		if strangers > 1 && strangers+first.Faults() >= enough {
			return fmt.Sprintf("%d strangers and the liars can destroy data of code %v", strangers, c.Code)
		}
		if was := enoughToDestroy(first.Code, first.Operators()); enough < was {
			return fmt.Sprintf("%d operators instead of %d can destroy data of code %v", enough, was, c.Code)
		}
	}
	return ""
}

// enoughToDestroy returns how many operators with even shares hold more than n-k shards.
func enoughToDestroy(code ledger.Code, operators int) int {
	spare := code.N - code.K
	return spare/min((code.N+operators-1)/operators, spare) + 1
}

// holdersLost counts the operators whose shards had to move, to holders that the thief left.
func (t *thief) holdersLost(charters []ledger.Charter) string {
	moved := count(t.honest, func(m ledger.Member) bool {
		return slices.ContainsFunc(charters, func(c ledger.Charter) bool { return !c.Admits(m.Operator) })
	})
	if moved > max(charters[0].Faults(), 1) {
		return fmt.Sprintf("the shards of %d operators", moved)
	}
	return ""
}

func (t *thief) votesWon(charters []ledger.Charter) string {
	first, now := charters[0], charters[len(charters)-1]
	liars := first.Faults()
	votes := liars + count(now.Members, func(m ledger.Member) bool { return !slices.Contains(t.honest, m) })
	stayed := count(first.Members, func(m ledger.Member) bool {
		return !slices.ContainsFunc(charters, func(c ledger.Charter) bool { return !seats(c, m.Operator) })
	})
	switch {
	case votes >= now.Quorum():
		return fmt.Sprintf("%d of %d votes", votes, len(now.Members))
	case now.Faults() < liars:
		return fmt.Sprintf("%d liars among %d members", liars, len(now.Members))
	case stayed < len(first.Members)-liars:
		return fmt.Sprintf("only %d members who know every release", stayed)
	}
	return ""
}

func settingsWon(charters []ledger.Charter) string {
	first, now := charters[0], charters[len(charters)-1]
	switch {
	case now.Roster.Defined():
		return "a list of holders that members do not know"
	case now.Threshold > first.Threshold:
		return "a veto by the loss of one guardian"
	case now.Threshold < first.Threshold || len(now.Guardians) != len(first.Guardians):
		return "other guardians"
	case now.Retention < first.Retention || now.Cooling < first.Cooling || now.Trash < first.Trash || now.Expiry != first.Expiry:
		return "an earlier deletion"
	case time.Duration(now.Retention)*time.Second > ledger.LongRetention:
		return "data that nobody can delete for years"
	case len(charters) > ledger.MostHurried+1:
		return fmt.Sprintf("%d charters in an hour", len(charters))
	}
	return ""
}

func seats(c ledger.Charter, operator ident.PublicKey) bool {
	_, ok := c.Member(operator)
	return ok
}

func count(members []ledger.Member, is func(ledger.Member) bool) int {
	n := 0
	for _, m := range members {
		if is(m) {
			n++
		}
	}
	return n
}
