package backupwatch

import (
	"fmt"
	"slices"

	"holdfast/internal/prose"
	"holdfast/internal/remedy"
)

// This file holds the verdict and the next steps in words.

// Finding is one part of the verdict.
type Finding struct {
	Kind        FindingKind
	Names       []string // of the participants that it is about
	Text        string
	NeedsPerson bool
	Next        remedy.Remedy // a step, if it needs a person
}

// FindingKind tells findings apart, so that a page can word them in its own language.
type FindingKind int

// The kinds. All but the first need a person.
const (
	AllWell FindingKind = iota
	Unreachable
	Stopped
	Late
	Weak
	Unjudged
)

// Findings returns the verdict on all participants, the worst first. A nil report has none.
func (r *Report) Findings() (all []Finding) {
	if r == nil {
		return nil
	}
	if silent := r.in(Silent); len(silent) > 0 {
		all = append(all, Finding{Stopped, labelsOf(silent), subject(silent) + " stopped backing up", true, silent[0].Next()})
	}
	if late := r.in(Missed); len(late) > 0 {
		all = append(all, Finding{Late, labelsOf(late), subject(late) + " missed a backup", true, late[0].Next()})
	}
	if weak := slices.DeleteFunc(r.Rows(), func(row Row) bool { return !row.LacksMargin() }); len(weak) > 0 {
		text := "the margin of " + prose.Plural(len(weak), "vault") + " is reduced"
		all = append(all, Finding{Weak, nil, text, true, remedy.Stepf("ask the owner of each vault with a reduced margin to run: %v", remedy.Command{"status"})})
	}
	if unknown := r.in(Unknown); len(unknown) > 0 {
		next := remedy.Stepf("this node may still be catching up, so look again in ten minutes; if that does not help, run: %v", remedy.Command{"node", "doctor"})
		all = append(all, Finding{Unjudged, labelsOf(unknown), "this node cannot judge the backups of " + labels(unknown), true, next})
	}
	if onTime := len(r.in(OnTime)); len(all) == 0 && onTime > 0 {
		all = append(all, Finding{Text: onTimeText(onTime, len(r.Participants)-len(r.in(Removed)))})
	}
	return all
}

func onTimeText(onTime, participants int) string {
	if onTime == participants {
		return "all back up on time"
	}
	return fmt.Sprintf("%d of %d %s up on time", onTime, participants, "back"+prose.Mark(onTime == 1, "s"))
}

func (r *Report) in(s State) []Participant {
	return slices.DeleteFunc(slices.Clone(r.Participants), func(p Participant) bool { return p.State != s })
}

// LacksMargin reports whether the vault's margin needs a person. It does not if this node has evicted the vault,
// or its owner was removed: the operators have chosen that loss.
func (r Row) LacksMargin() bool {
	isOfRemoved := r.Owner != nil && r.Owner.State == Removed
	if r.Evicted || isOfRemoved {
		return false
	}
	return r.Margin != nil && r.Margin.Level.NeedsPerson()
}

func labels(some []Participant) string { return prose.Some(labelsOf(some)) }

func labelsOf(some []Participant) (all []string) {
	for _, p := range some {
		all = append(all, p.Label)
	}
	return all
}

func subject(some []Participant) string {
	if len(some) == 1 {
		return labels(some) + " has"
	}
	return labels(some) + " have"
}

// Next returns the step for a participant that has missed a backup or is silent.
func (p Participant) Next() remedy.Remedy {
	if p.Self {
		return remedy.Stepf("on the machine that makes your backups, run: %v", remedy.Command{"status"})
	}
	ask := "ask " + p.Label + " to run \"holdfast status\" on its own machine"
	if p.State != Silent {
		return remedy.Remedy{Text: ask}
	}
	return remedy.Stepf("%s; if it has left for good, each operator runs: %v", ask, remedy.Command{"network", "remove", p.Fingerprint})
}
