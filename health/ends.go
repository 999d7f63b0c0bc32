package health

import (
	"fmt"
	"slices"
	"time"

	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault/failure"
	"holdfast/vault/holders"
	"holdfast/vault/status"
)

func (f Facts) ofEnds() (all []concern.Concern) {
	for _, n := range NoticesOf(f.Ends) {
		c := warning(RunsOut, string(n[0].Kind)+prose.Mark(n[0].Over, "/over"), n.Text(), f.nextForEnd(n))
		switch n[0].Kind {
		case holders.EndDeparture:
			c.Kind = OperatorLeaving
		case holders.EndEviction:
			c.Kind = Eviction
		}
		all = append(all, c)
	}
	return all
}

// PlanForEnds returns the remedy for a step that an operator's departure or eviction has caused; nil for any other.
// Such an operator neither comes back nor gives more space.
func (f Facts) PlanForEnds(s status.Step) remedy.Plan {
	asksOperators := slices.Contains([]status.StepKind{status.StepBringBack, status.StepReplace, status.StepAddServer, status.StepMakeRoom}, s.Kind)
	for _, n := range NoticesOf(f.Ends) {
		hasEvicted := n[0].Kind == holders.EndEviction && n[0].Over
		hasEnded := hasEvicted || n[0].Kind == holders.EndDeparture
		stays := func(name string) bool {
			return !slices.ContainsFunc(n, func(e holders.End) bool { return e.Name == name })
		}
		isOnlyAboutThem := asksOperators && len(s.Names) > 0 && len(s.Servers) == 0 && !slices.ContainsFunc(s.Names, stays)
		explainsNames, explainsRoom := hasEnded && isOnlyAboutThem, hasEvicted && s.Kind == status.StepMoreSpace
		if explainsNames || explainsRoom {
			return remedy.Plan{f.nextForEnd(n)}
		}
	}
	return nil
}

// EndNotice is what is said of ends of one kind, the earliest first, that are all over or all ahead.
type EndNotice []holders.End

// NoticesOf groups ends, so that twenty nodes that were set up in one week take one line.
func NoticesOf(ends []holders.End) (all []EndNotice) {
	for _, e := range ends {
		if i := slices.IndexFunc(all, func(n EndNotice) bool { return n[0].Kind == e.Kind && n[0].Over == e.Over }); i >= 0 {
			all[i] = append(all[i], e)
		} else {
			all = append(all, EndNotice{e})
		}
	}
	return all
}

// Text says what ends when, and what follows from that.
func (n EndNotice) Text() string {
	var names []string
	for _, e := range n {
		names = append(names, e.Name)
	}
	slices.Sort(names)
	first, several := n[0], len(n) > 1
	var what, effect string
	switch first.Kind {
	case holders.EndDeparture:
		return departureText(names)
	case holders.EndEviction:
		return evictionText(names, first)
	case holders.EndCertificate:
		what, effect = "the node certificate"+prose.Mark(several, "s")+" of ",
			"a node without one takes no backups and no repairs, and still serves what it has"
	case holders.EndAllowance:
		what, effect = "this vault's allowance"+prose.Mark(several, "s")+" at ",
			"a node without one takes no backups and no repairs, and keeps what it has"
	case holders.EndGrant:
		what, effect = "the grant"+prose.Mark(several, "s")+" of device"+prose.Mark(several, "s")+" ",
			"a device without one can neither back up nor restore"
	}
	verb := "expire" + prose.Mark(!several, "s")
	if first.Over {
		verb = "expired"
	}
	return fmt.Sprintf("%s%s %s%s on %s: %s", what, prose.Some(names), verb, prose.Mark(several, ", the first"),
		first.At.Local().Format(time.DateOnly), effect)
}

// Next is the one command that renews.
func (n EndNotice) Next(ch ledger.Charter) remedy.Remedy {
	if n[0].Kind == holders.EndDeparture {
		return departureNext(n[0], ch)
	}
	return n.renewal(ch)
}

func (n EndNotice) renewal(ch ledger.Charter) remedy.Remedy {
	switch {
	case n[0].Kind == holders.EndEviction:
		return evictionNext(n[0], ch)
	case n[0].Kind == holders.EndCertificate:
		return remedy.Stepf("the operator renews it while the node runs: %v", remedy.Command{"operator", "certify", "--key", "FILE", "--dir", "DIR"})
	case n[0].Kind == holders.EndAllowance:
		return remedy.Stepf("the operator runs: %v", remedy.Command{"node", "allow", ch.ID().String(), "--quota", "SIZE", "--until", "1y", "--dir", "DIR"})
	case len(n) > 1:
		return failure.HintRenewDevice("DEVICE")
	}
	return failure.HintRenewDevice(n[0].Name)
}

// Line is the text with its next step.
func (n EndNotice) Line(ch ledger.Charter) remedy.Remedy { return n.Next(ch).After(n.Text() + "; ") }
