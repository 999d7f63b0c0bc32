package netstatus

import (
	"fmt"
	"slices"

	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node/backupwatch"
	"holdfast/p2p/denial"
	"holdfast/p2p/network"
	"holdfast/p2p/network/census"
)

// HintOwnNode is the step if this machine's node does not answer.
func HintOwnNode() remedy.Remedy {
	return remedy.Stepf("your own node cannot be reached; on its machine, run: %v", remedy.Command{"node", "doctor"})
}

// Verdict adds to the findings on backups whether the operators can be reached. It is never empty, and begins
// with the backups if they need a person.
func Verdict(rows []census.Row, backups []backupwatch.Finding) []backupwatch.Finding {
	c := HeadcountOf(rows)
	reach := backupwatch.Finding{Kind: backupwatch.AllWell, Text: c.verdict(), Next: nextForOperators(rows)}
	if len(c.Unreachable) > 0 {
		reach.Kind, reach.Names, reach.NeedsPerson = backupwatch.Unreachable, c.Unreachable, true
	}
	if len(backups) > 0 && backups[0].NeedsPerson {
		return append(slices.Clip(backups), reach)
	}
	return append([]backupwatch.Finding{reach}, backups...)
}

// Headcount counts the participants that are not removed.
type Headcount struct {
	Operators, Merchants int
	Unreachable          []string
	refused              denial.List // those of Unreachable that answer and refuse
	away                 []string    // for each operator that is silent as announced, that in words; they are not in Unreachable
}

// Reachable returns how many operators answer.
func (c Headcount) Reachable() int { return c.Operators - len(c.Unreachable) - len(c.away) }

// HeadcountOf counts the rows of a census.
func HeadcountOf(rows []census.Row) (c Headcount) {
	for _, r := range rows {
		switch {
		case r.State == network.Removed:
		case !r.Operator:
			c.Merchants++
		case !r.AwayUntil().IsZero():
			c.Operators++
			c.away = append(c.away, r.Label+" is "+census.AwayText(r.AwayUntil()))
		case !r.Reachable():
			c.Unreachable = append(c.Unreachable, r.Label)
			if i := slices.IndexFunc(r.Asked, func(n census.Node) bool { return n.Refusal != "" }); i >= 0 {
				c.refused = append(c.refused, denial.Operator{Name: r.Label, Reason: r.Asked[i].Refusal})
			}
			fallthrough
		default:
			c.Operators++
		}
	}
	return c
}

func (c Headcount) verdict() string {
	return c.reachText() + prose.Mark(len(c.away) > 0, "; as announced, "+prose.Some(c.away))
}

func (c Headcount) reachText() string {
	switch {
	case len(c.refused) > 0:
		down := c.refused.Others(c.Unreachable)
		return c.refused.String() + prose.Mark(len(down) > 0, "; "+prose.Some(down)+" cannot be reached")
	case len(c.Unreachable) > 0:
		return fmt.Sprintf("%d of %s cannot be reached: %s", len(c.Unreachable), prose.Plural(c.Operators, "operator"), prose.Some(c.Unreachable))
	case len(c.away) > 0:
		return fmt.Sprintf("%d of %s can be reached", c.Reachable(), prose.Plural(c.Operators, "operator"))
	case c.Operators == 1:
		return "its only operator answers"
	}
	return fmt.Sprintf("all %d operators can be reached", c.Operators)
}

// fewOperators is the least number of which a vault can lose one and still take backups.
const fewOperators = 4

// nextForOperators returns the next step about the operators; empty if there is none.
func nextForOperators(rows []census.Row) remedy.Remedy {
	c, operator := HeadcountOf(rows), false
	for _, r := range rows {
		switch {
		case !r.Self:
		case r.State == network.Removed:
			return remedy.Stepf("this participant was removed; to store again, ask an operator for a new invitation")
		case r.Operator && !r.Reachable() && r.AwayUntil().IsZero():
			return HintOwnNode()
		default:
			operator = r.Votes()
		}
	}
	switch {
	case len(c.refused) > 0:
		return remedy.Stepf("ask each of these operators to run \"node doctor\" on its own machine")
	case len(c.Unreachable) > 0:
		return remedy.Stepf("ask each operator that cannot be reached to run \"node doctor\" on its own machine")
	case c.Operators < fewOperators && operator:
		return remedy.Stepf("a vault should have %d operators or more; next: %v", fewOperators, remedy.Command{"network", "invite", "NAME"})
	}
	return remedy.Remedy{}
}
