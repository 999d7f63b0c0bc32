package member

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// The model has three readings of the clock, in any order, so the clock may jump both ways.
const (
	modelTrash = 10
	lastClock  = 30
	farAhead   = lastClock + modelTrash // stands for every deadline after the last reading
)

// releaseEvent is one event with its arguments. Apply checks what the store checks before it calls the event.
type releaseEvent struct {
	name    string
	now     int64
	doubt   bool
	charter ident.CID
	apply   func(*releaseState)
}

func releaseEvents() (all []releaseEvent) {
	add := func(e releaseEvent, when func(releaseState) bool, apply func(*releaseState)) {
		e.apply = func(s *releaseState) {
			if when(*s) {
				apply(s)
			}
		}
		all = append(all, e)
	}
	always := func(releaseState) bool { return true }
	stands := func(s releaseState) bool { return s.certified() && !s.Undone }
	add(releaseEvent{name: "resume custody"}, always, func(s *releaseState) { s.resumeCustody() })
	add(releaseEvent{name: "abandon undo"}, always, func(s *releaseState) { s.abandonUndo() })
	add(releaseEvent{name: "undo certificate"}, stands, (*releaseState).certifyUndo)
	add(releaseEvent{name: "refute by need"}, always, func(s *releaseState) { s.refuteByNeed() })
	add(releaseEvent{name: "refute by target"}, stands, func(s *releaseState) { s.refuteByTarget() })
	add(releaseEvent{name: "other undone", now: undated}, stands, func(s *releaseState) { s.holdBackInTime(undated) })
	for _, since := range []int64{0, 15, 25} {
		for _, end := range []int64{since + modelTrash, undated} {
			add(releaseEvent{name: "thaw", now: end}, releaseState.certified, func(s *releaseState) { s.prolong(since, end) })
		}
	}
	for now := int64(10); now <= lastClock; now += 10 {
		at := func(name string) releaseEvent { return releaseEvent{name: name, now: now} }
		add(at("consent"), func(s releaseState) bool { return s.judgeConsent() == permitted }, func(s *releaseState) { s.consent(now) })
		add(at("close"), always, func(s *releaseState) { s.close(now) })
		add(at("order"), always, func(s *releaseState) { s.hurry(now) })
		add(at("date"), releaseState.isUndated, func(s *releaseState) { s.date(now + modelTrash) })
		add(at("other undone"), stands, func(s *releaseState) { s.holdBackInTime(now) })
		for _, flag := range []bool{false, true} {
			certify := func(s *releaseState) { s.certify(now+modelTrash, flag); s.fileAt(1) }
			lacks := func(s releaseState) bool { return !s.hasCertificate() }
			add(at("certificate"), lacks, certify)
			add(at("withheld certificate"), lacks, func(s *releaseState) {
				if certify(s); !s.heldBack() {
					s.holdBack(now)
				}
			})
			add(at("rebuild"), func(s releaseState) bool { return s == releaseState{} }, func(s *releaseState) { certify(s); s.rebuild(flag) })
			add(releaseEvent{name: "past undo certificate", now: now, doubt: flag},
				func(s releaseState) bool { return stands(s) && s.judgePastUndo(now, flag) == permitted }, (*releaseState).certifyUndo)
			for _, charter := range []ident.CID{ident.SumRaw([]byte("first")), ident.SumRaw([]byte("second"))} {
				add(releaseEvent{name: "undo", now: now, doubt: flag, charter: charter}, always, func(s *releaseState) { s.undo(charter, now, flag, false) })
				add(releaseEvent{name: "incomplete undo", now: now, doubt: flag, charter: charter}, always, func(s *releaseState) { s.undo(charter, now, flag, true) })
			}
		}
	}
	return all
}

// eachTransition applies every event to every state that events can reach, and returns these states.
func eachTransition(f func(from releaseState, e releaseEvent, to releaseState)) []releaseState {
	events, states, seen := releaseEvents(), []releaseState{{}}, map[releaseState]bool{{}: true}
	for i := 0; i < len(states); i++ {
		for _, e := range events {
			to := states[i]
			e.apply(&to)
			f(states[i], e, to)
			if to.Until > farAhead && to.Until != undated {
				to.Until = farAhead
			}
			if !seen[to] {
				seen[to], states = true, append(states, to)
			}
		}
	}
	return states
}

func reachableStates() []releaseState {
	return eachTransition(func(releaseState, releaseEvent, releaseState) {})
}

// phaseOf names a state as the package's comment does.
func phaseOf(s releaseState) string {
	switch {
	case s.Undone:
		return "undone"
	case s.Undo > 0 && s.UndoUnder.Defined():
		return "signed"
	case s.Undo > 0:
		return "held"
	case s.Refuted:
		return "refuted"
	case s.Closed:
		return "permanent"
	case s.Seq > 0:
		return "trash"
	case s.Consented > 0:
		return "consented"
	}
	return "unknown"
}

// The table lists every way out of every phase. An event that a row lacks never changes that phase.
func TestReleaseTransitions(t *testing.T) {
	t.Parallel()
	want := map[string]map[string]string{
		"unknown":   {"consent": "consented", "certificate": "permanent trash", "withheld certificate": "held", "rebuild": "permanent"},
		"consented": {"certificate": "permanent trash", "withheld certificate": "held"},
		"trash": {
			"close": "permanent", "order": "permanent", "undo": "held signed", "incomplete undo": "held", "other undone": "held",
			"undo certificate": "undone", "past undo certificate": "undone", "refute by need": "refuted", "refute by target": "refuted",
		},
		// A release that was closed from the start has a trash time all the same, in which holders erase nothing.
		"permanent": {"other undone": "held", "undo certificate": "undone", "past undo certificate": "undone", "refute by need": "refuted"},
		"held":      {"undo": "signed", "abandon undo": "permanent refuted", "undo certificate": "undone", "past undo certificate": "undone"},
		"signed":    {"incomplete undo": "held", "abandon undo": "permanent refuted", "undo certificate": "undone", "past undo certificate": "undone"},
		"refuted": {
			"certificate": "permanent trash", "withheld certificate": "held", "undo": "held signed", "incomplete undo": "held",
			"undo certificate": "undone", "past undo certificate": "undone",
		},
		"undone": {},
	}
	type way struct{ from, event, to string }
	found := map[way]bool{}
	states := eachTransition(func(from releaseState, e releaseEvent, to releaseState) {
		if phaseOf(from) != phaseOf(to) {
			found[way{phaseOf(from), e.name, phaseOf(to)}] = true
		}
	})
	t.Logf("%d states, %d events", len(states), len(releaseEvents()))
	for from, row := range want {
		for event, targets := range row {
			for to := range strings.FieldsSeq(targets) {
				if !found[way{from, event, to}] {
					t.Errorf("%s never leads from %s to %s", event, from, to)
				}
				delete(found, way{from, event, to})
			}
		}
	}
	for w := range found {
		t.Errorf("%s leads from %s to %s", w.event, w.from, w.to)
	}
}

// letsErase reports whether a standing at a time lets holders erase, and returns the state that it leaves.
func letsErase(s releaseState, now int64, doubt bool) (bool, releaseState) {
	if !doubt {
		s.close(now)
	}
	state, until := s.standing(doubt)
	return state == ledger.ReleaseCertified && now >= until, s
}

func TestReleaseStateInvariants(t *testing.T) {
	t.Parallel()
	broken := map[string]string{}
	for _, s := range reachableStates() {
		for now := int64(10); now <= lastClock; now += 10 {
			erases, after := letsErase(s, now, false)
			inDoubt, _ := letsErase(s, now, true)
			for rule, holds := range map[string]bool{
				"nothing is erased without a certificate":           !erases || s.Seq > 0,
				"nothing is erased before its time":                 !erases || now >= s.Until,
				"nothing is erased while the clock is in doubt":     !inDoubt,
				"nothing is erased after an undo":                   !erases || s.Undo == 0 && !s.Undone,
				"nothing is erased by a refuted release":            !erases || !s.Refuted,
				"what may be erased is recorded as permanent first": !erases || after.permanent(),
				"a release that stands is erased when it is due":    erases || now < s.Until || phaseOf(s) != "trash" && phaseOf(s) != "permanent",
				"an open undo keeps the targets live":               s.Undo == 0 || s.goodFrom() > ledger.Never,
				"undone, refuted and kept segments are in custody":  !s.takes() || !s.Undone && !s.Refuted && !s.Kept,
				"only a release that is held back is kept":          !s.Kept || s.Undo > 0,
				"a signature has a time":                            s.UndoUnder.IsZero() || s.Undo > 0 && s.Undo != undated,
				"only a consent comes before the certificate":       s.Seq > 0 || s == releaseState{Consented: s.Consented},
			} {
				if !holds {
					broken[rule] = fmt.Sprintf("%+v at %d", s, now)
				}
			}
		}
	}
	for _, rule := range slices.Sorted(maps.Keys(broken)) {
		t.Errorf("%s: not in %s", rule, broken[rule])
	}
}

func TestReleaseEventInvariants(t *testing.T) {
	t.Parallel()
	broken := map[string]bool{}
	eachTransition(func(from releaseState, e releaseEvent, to releaseState) {
		check := func(rule string, holds bool) {
			if !holds && !broken[rule] {
				broken[rule] = true
				t.Errorf("%s: %s at %d leads from %+v to %+v", rule, e.name, e.now, from, to)
			}
		}
		signs := to.UndoUnder.Defined() && (to.UndoUnder != from.UndoUnder || to.Undo != from.Undo)
		takesCertificate := to.hasCertificate() && !to.Undone && !from.hasCertificate()
		check("an undo certificate is final", !from.Undone || to.Undone)
		check("a certificate is never forgotten", from.Seq == 0 || to.Seq > 0)
		check("a consent never changes", from.Consented == 0 || to.Consented == from.Consented)
		check("no consent follows an undo", to.Consented == from.Consented || from.Undo == 0 && !from.Undone)
		check("no undo of a closed release is signed", !signs || !from.Closed)
		check("only an undo of complete snapshots is signed, by a trusted clock", !signs || e.name == "undo" && !e.doubt)
		check("an undo is signed only if it came in time", !signs || from.Undo > 0 || e.now < from.Until)
		check("an undo in time stops holders", !strings.HasSuffix(e.name, "undo") || e.charter.IsZero() || phaseOf(from) != "trash" || e.now >= from.Until || to.Undo > 0)
		check("an undo is signed once under a charter", e.charter.IsZero() || e.charter != from.UndoUnder || to == from)
		check("only abandoning ends an undo", from.Undo == 0 || to.Undo > 0 || e.name == "abandon undo")
		check("a closed release opens only if it was refuted and is certified again", !from.Closed || to.Closed || from.Refuted && takesCertificate)
		check("closing skips nothing that it has passed", from.awaitsClosing() || !to.awaitsClosing() || takesCertificate)
		check("a certificate starts the whole trash time", !takesCertificate || to.Until >= e.now+modelTrash)
		check("an order stops no undo", e.name != "order" || to == from || !from.undoBegun())
		check("only an order brings a deadline forward", to.Until >= from.Until || e.name == "order" || takesCertificate || from.Until == undated && to.Until == e.now+modelTrash)
		check("a deadline can be stored and told", to.Until <= ledger.Never)
		check("a past undo restores nothing that may be erased", e.name != "past undo certificate" || to == from || !from.Closed || !e.doubt && e.now < from.Until)
		check("a later target reopens nothing", e.name != "refute by target" || !from.Closed || to == from)
	})
}
