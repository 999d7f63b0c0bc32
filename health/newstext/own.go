package newstext

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/health/situation"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/vault/news"
)

// This file shortens the news of what the commands on this machine have recorded. Alarm routes never get this form.

// Line is an event as a person at this machine reads it.
type Line struct {
	news.News
	Text  remedy.Remedy
	IsOwn bool // a command on this machine has recorded it
}

// Lines returns the events that need a line, in their order. It leaves an event out only if it is this machine's own,
// and another line tells of the same request, or of a change of the disks like it.
//
// SPEC: Each deletion and each change of the rules keeps a line, since it might have been a thief.
func (v Voice) Lines(list []news.News) (lines []Line) {
	standsFor, outcomes := map[topic]int{}, outcomesIn(list)
	for i, n := range list {
		t, isFolded := v.topicOf(n)
		if !isFolded {
			continue
		}
		if best, isKnown := standsFor[t]; !isKnown || saysMore(n, list[best]) {
			standsFor[t] = i
		}
	}
	for i, n := range list {
		t, isFolded := v.topicOf(n)
		switch {
		case !v.isOwn(n):
			lines = append(lines, Line{News: n, Text: v.Text(n)})
		case outcomes.tellOf(n), isFolded && standsFor[t] != i:
		default:
			lines = append(lines, Line{News: dated(n), Text: v.ownText(n), IsOwn: true})
		}
	}
	return lines
}

// isOwn goes only by the record of this machine, and never by a signature. Approvals, vetoes and undos are others' acts,
// and an enrolment or a revocation has only one line anyway.
func (v Voice) isOwn(n news.News) bool {
	switch n.Kind {
	case news.NewsCharter:
		return v.Own.Has(n.ID)
	case news.NewsRequest, news.NewsRelease, news.NewsLastLook:
		return v.Own.Has(n.Case.ID())
	}
	return false
}

// topic is what several of this machine's events may share a line for.
type topic struct {
	request string // empty for the store's disks
	waits   bool   // a request that is partly carried out needs a veto and an undo
}

func (v Voice) topicOf(n news.News) (_ topic, isFolded bool) {
	switch {
	case !v.isOwn(n):
		return topic{}, false
	case n.Case != nil:
		return topic{n.Case.ID(), n.Open && !n.NeedsUndo()}, true
	}
	return topic{}, v.isAboutDisks(n)
}

// isAboutDisks reports whether an event is a charter that changes no rule.
func (v Voice) isAboutDisks(n news.News) bool {
	isInStore := n.Kind == news.NewsCharter && v.knowsOnlyDisks() && staysInStore(n.Before, n.Charter)
	return isInStore && len(changesOfRules(n.Before, n.Charter)) == 0
}

// saysMore prefers what can still be stopped, then the later stage, then the earlier deadline.
func saysMore(n, other news.News) bool {
	if n.Kind == news.NewsCharter {
		return movesSeats(n.Before, n.Charter) && !movesSeats(other.Before, other.Charter)
	}
	if n.Open != other.Open {
		return n.Open
	}
	stages := []news.NewsKind{news.NewsRequest, news.NewsRelease, news.NewsLastLook}
	return cmp.Or(cmp.Compare(slices.Index(stages, n.Kind), slices.Index(stages, other.Kind)), other.Until.Compare(n.Until)) > 0
}

// outcomes are the requests and charters of which a list says how they have ended.
type outcomes struct {
	requests map[string]bool
	charters map[int64]bool
}

func outcomesIn(list []news.News) outcomes {
	o := outcomes{map[string]bool{}, map[int64]bool{}}
	for _, n := range list {
		switch n.Kind {
		case news.NewsCharter:
			o.charters[n.Charter.Number] = true
		case news.NewsUndone, news.NewsVoid:
			o.requests[n.Case.ID()] = true
		}
	}
	return o
}

// tellOf reports whether an event is a request that is over, and whose end has a line.
func (o outcomes) tellOf(n news.News) bool {
	if n.Kind != news.NewsRequest || n.Open {
		return false
	}
	return o.requests[n.Case.ID()] || o.charters[n.Enacted]
}

// dated keeps a deletion from seeming older than its request, as one does whose time in the trash was cut short.
func dated(n news.News) news.News {
	if n.Kind == news.NewsRelease && n.Time.Before(ledger.Time(n.Case.Request.Clock)) {
		n.Time = ledger.Time(n.Case.Request.Clock)
	}
	return n
}

func (v Voice) ownText(n news.News) remedy.Remedy {
	const who = "this machine "
	switch {
	case v.isAboutDisks(n) && movesSeats(n.Before, n.Charter):
		return remedy.Stepf("%schanged the disks%s", who, v.disksInUse())
	case v.isAboutDisks(n):
		return remedy.Stepf("%sgave the store new keys, as for a replaced disk%s", who, v.disksInUse())
	case n.Kind == news.NewsCharter:
		return withNext(who+"changed the rules: "+strings.Join(v.changes(n.Before, n.Charter), ", "), undoOfTerms(n.Before, n.Charter))
	case n.Kind == news.NewsRelease && !n.Case.PartlyUndone:
		return withNext(fmt.Sprintf("%sdeleted %s (request %.8s)", who, Subject(*n.Case), n.Case.ID()), ownUndo(n))
	case n.Kind == news.NewsRequest && n.Open:
		return withNext(who+"asked to "+v.wish(*n.Case, n.Charter), ownVeto(n))
	}
	return v.Text(n)
}

// undoOfTerms is the step that brings back the times that a charter has weakened. It is empty if there are none.
func undoOfTerms(before, after ledger.Charter) remedy.Remedy {
	var flags []string
	restore := func(flag string, was, is time.Duration) {
		if is < was {
			flags = append(flags, "--"+flag, exactSpan(was))
		}
	}
	was, is := before.Terms(), after.Terms()
	restore("retention", was.Retention, is.Retention)
	restore("cooling-off", was.Cooling, is.Cooling)
	restore("trash", was.Trash, is.Trash)
	if after.StrictHolds > before.StrictHolds {
		flags = append(flags, "--strict-holds", exactSpan(time.Duration(before.StrictHolds)*time.Second))
	}
	if flags == nil {
		return remedy.Remedy{}
	}
	return remedy.Stepf("to bring back the earlier times: %v", situation.ChangeVault(flags...))
}

// exactSpan writes a duration as a flag takes it.
func exactSpan(d time.Duration) string {
	const day = 24 * time.Hour
	if d%day == 0 {
		return fmt.Sprintf("%dd", d/day)
	}
	return d.String()
}

func ownUndo(n news.News) remedy.Remedy {
	if !n.Open || !n.NeedsUndo() || len(n.Charter.Guardians) > 0 {
		return NextStep(n)
	}
	return remedy.Stepf("to undo that before %s: %v", typed.FormatTime(n.Until), remedy.Command{"trash", "undo", fmt.Sprintf("%.8s", n.Case.ID())})
}

func ownVeto(n news.News) remedy.Remedy {
	if n.NeedsUndo() || len(n.Charter.Guardians) > 0 {
		return NextStep(n)
	}
	return remedy.Stepf("to stop that: %v%v", vetoCommand(*n.Case, n.Charter), HowToComplete(*n.Case))
}
