package due

import (
	"cmp"
	"context"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/followrpc"
)

// Step is a due step, with the names that people know.
type Step struct {
	followrpc.DueStep
	Name   string `cbor:"name"`             // of the operator that it is about
	ByName string `cbor:"byname,omitempty"` // of the one that holds it back
}

// Told is the answer of one operator's node.
type Told struct {
	Operator ident.PublicKey
	Steps    []followrpc.DueStep
}

// Ask returns the steps of one vault on which its members agree. Each gets a time to answer.
func Ask(ctx context.Context, client followrpc.Client, ch ledger.Charter, wait time.Duration) []Step {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	told := fan.Map(ch.Members, fan.All, func(m ledger.Member) Told {
		steps, _ := client.Due(ctx, m.Node, ch.ID()) // a member that does not answer tells of no step
		return Told{Operator: m.Operator, Steps: steps}
	})
	return Agreed(told, ch.Servers())
}

// Agreed returns the steps that two operators tell, or that one tells of itself: only a leaver knows that it wants to go.
// So one liar cannot make people act against another. Servers give the names.
func Agreed(told []Told, servers []ledger.Server) (steps []Step) {
	for _, t := range told {
		for _, s := range t.Steps {
			isSame := func(other followrpc.DueStep) bool { return areAlike(s, other) }
			confirms := func(other Told) bool { return other.Operator != t.Operator && slices.ContainsFunc(other.Steps, isSame) }
			isCredible := s.Operator == t.Operator || slices.ContainsFunc(told, confirms)
			if isCredible && !slices.ContainsFunc(steps, func(known Step) bool { return isSame(known.DueStep) }) {
				steps = append(steps, Named(s, servers))
			}
		}
	}
	// A member finds some obstacles only in its own turn, and knows of none until then.
	all := slices.Clone(steps)
	return slices.DeleteFunc(steps, func(s Step) bool {
		isHeld := func(other Step) bool { return other.Operator == s.Operator && other.IsHeld() }
		return !s.IsHeld() && slices.ContainsFunc(all, isHeld)
	})
}

// areAlike reports whether two members mean the same. Their times and vaults may differ.
func areAlike(a, b followrpc.DueStep) bool {
	isAboutSame := a.Kind == b.Kind && a.Operator == b.Operator
	return isAboutSame && a.Obstacle == b.Obstacle && a.By == b.By
}

// Named gives a step the names of some servers. An operator without one goes by its fingerprint.
func Named(s followrpc.DueStep, servers []ledger.Server) Step {
	nameOf := func(operator ident.PublicKey) string {
		if i := slices.IndexFunc(servers, func(s ledger.Server) bool { return s.Operator == operator }); i >= 0 {
			return servers[i].Name
		}
		return operator.Short()
	}
	return Step{DueStep: s, Name: nameOf(s.Operator), ByName: nameOf(cmp.Or(s.By, s.Operator))}
}

// IsHeld reports whether something holds the step back.
func (s Step) IsHeld() bool { return s.Obstacle != "" }

// TakesOut reports whether the step takes its operator's vote or place.
func (s Step) TakesOut() bool {
	return s.Kind == ledger.StepReplace || s.Kind == ledger.StepDrop || s.Kind == ledger.StepExpel
}
