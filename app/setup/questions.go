package setup

import (
	"slices"
)

// Question is a part of the plan that a person may have to settle.
type Question int

// The questions, in the order in which they are put.
const (
	AskOperators Question = iota + 1
	AskGuardians
	AskKit
	AskSchedule
	AskNotify
	AskTimes
)

// Questions returns those that this run has to settle, and that the request has not answered.
func (p *Plan) Questions() (open []Question) {
	isNew := p.Start == StartNew
	add := func(isOpen bool, q Question) {
		takesDefault := p.OnStore() && q != AskNotify && q != AskTimes // with the mail server, that makes three questions
		if isOpen && !takesDefault {
			open = append(open, q)
		}
	}
	add(isNew && len(p.Operators) == 0, AskOperators)
	add(isNew && len(p.Guardians) == 0 && !p.NoGuardians, AskGuardians)
	add(isNew && !p.Given.KitFile, AskKit)
	add(p.NeedsJob() && !p.Given.Schedule && !p.NoSchedule, AskSchedule)
	notifyAnswered := p.Tell.HasRoute() || p.NoNotify
	add(p.NeedsJob() && !notifyAnswered && !p.Draft.Notify.Config().HasRoute(), AskNotify)
	add(isNew && slices.Contains(p.Given.Times[:], false), AskTimes)
	return open
}
