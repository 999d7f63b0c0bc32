package web

import (
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/health"
	"holdfast/health/situation"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault/status"
	"holdfast/web/overview"
)

// mostConcerns is how many further alarms are listed below the verdict.
const mostConcerns = 6

// concern is one thing that needs a person.
type concern struct {
	Tone       tone
	Text, Next phrase
	URL        string // where the rest is; may be empty
	Buttons    []link // the actions that resolve it
}

// verdictView is the sentence on top.
type verdictView struct {
	concern
	Mark  mark
	Cause string    // in English
	Also  []concern // further alarms, the state of the data if an alarm has taken its place, and the notes
	More  int       // alarms that are not listed
}

// verdictOf is the verdict with the first of its alarms.
func (s *Server) verdictOf(v *vaultState, k knowledge) verdictView {
	view := s.wholeVerdictOf(v, k)
	view.Also, view.More = withFewAlarms(view.Also)
	return view
}

// wholeVerdictOf puts the worst first. Only current facts without any alarm are called safe.
func (s *Server) wholeVerdictOf(v *vaultState, k knowledge) verdictView {
	if rest, isResting := s.restOf(v); isResting {
		return s.restingVerdict(v, k, rest)
	}
	k.Store = s.storeOf(v, k.Facts)
	all, notes := s.concernsOf(v, k.Facts)
	data := dataConcern(v, k.Facts)
	var view verdictView
	switch {
	case !k.Current:
		view = unchecked(k)
		isLockedOut := health.OutageOf(k.Store, k.Err) == health.OutageLockedOut
		if k.Err != nil && !k.Store.Alone && !isLockedOut {
			view.Buttons = []link{s.button("mend")}
		}
		isOutdated := k.Err != nil && callsDataReadable(k.Verdict)
		if k.Have && !k.Verdict.Safe() && !isOutdated {
			all = append([]concern{data}, all...)
		}
		notes = withoutTicks(notes)
	case k.HasStopped:
		view = verdictView{concern: stoppedConcern(v, k.Facts), Mark: mark{bad, say("mark_unsafe")}}
		all = append([]concern{data}, all...)
	case !k.Verdict.Safe():
		view = verdictView{concern: data, Mark: mark{data.Tone, say("mark_unsafe")}}
	case len(all) > 0:
		view = verdictView{concern: all[0], Mark: mark{all[0].Tone, say("mark_attention")}}
		all = append(all[1:], data)
	case k.Verdict == status.VerdictEmpty:
		view = verdictView{concern: data, Mark: mark{data.Tone, say("mark_empty")}}
	default:
		view = verdictView{concern: data, Mark: coverMark(k.Facts)}
	}
	all = once(slices.Concat([]concern{view.concern}, all, notes))
	view.concern, view.Also = all[0], all[1:]
	return view
}

// restingVerdict reports only what needs no disk, as status does while a job keeps the disk unmounted.
func (s *Server) restingVerdict(v *vaultState, k knowledge, rest concern) verdictView {
	look := func(ctx context.Context) ([]overview.Concern, error) {
		all, _ := health.WithoutDisks(ctx, s.cfg.Home, v.name, s.now()) // the others count beside a damaged record
		return all, nil
	}
	found := v.resting.ask(s, question[[]overview.Concern]{every: freshFor, work: look}, time.Second)
	rows, _ := s.concernsOf(v, overview.Facts{Concerns: found.Value, Copies: k.Copies})
	state := mark{still, say("mark_resting")}
	if len(rows) > 0 {
		state = mark{rows[0].Tone, say("mark_attention")}
	}
	rows = append(rows, rest)
	for _, j := range s.recordedJobs(v) {
		if !j.Succeeded.IsZero() {
			rows = append(rows, concern{Tone: still, Text: say("job_succeeded_at", "job", j.Name, "time", j.Succeeded)})
		}
	}
	return verdictView{concern: rows[0], Mark: state, Also: rows[1:]}
}

// callsDataReadable reports whether a verdict that is not safe still says that no data is lost.
func callsDataReadable(v status.Verdict) bool {
	return slices.Contains([]status.Verdict{status.VerdictMissing, status.VerdictNoBackups, status.VerdictCutOff}, v)
}

// withoutTicks turns good news into notes, for facts that are not current.
func withoutTicks(rows []concern) []concern {
	for i, c := range rows {
		if c.Tone == good {
			rows[i].Tone = still
		}
	}
	return rows
}

// stoppedConcern says what to do without a quorum. A recovered machine has no jobs that a move could run first.
func stoppedConcern(v *vaultState, f overview.Facts) concern {
	c := concern{Tone: bad, Text: say("backups_stopped", "able", f.Voters.Able, "operators", f.Voters.Members, "quorum", f.Voters.Quorum)}
	c.Next, c.Buttons = say("backups_stopped_next", "names", f.Next.Names), []link{v.button("move")}
	if health.Has(f.Concerns, health.MoveUnfinished) {
		c.Text, c.Next = say("backups_moving"), say("concern_move_unfinished_next")
	} else if !f.Rights.CanAppend() {
		c.Next, c.Buttons = say("backups_stopped_recovered", "names", f.Next.Names), nil
	}
	return c
}

// withFewAlarms leaves out the alarms beyond mostConcerns, and counts them.
func withFewAlarms(all []concern) (kept []concern, more int) {
	alarms := 0
	for _, c := range all {
		if c.Tone.isAlarm() {
			alarms++
		}
		if !c.Tone.isAlarm() || alarms <= mostConcerns {
			kept = append(kept, c)
		}
	}
	return kept, len(all) - len(kept)
}

// unchecked is the verdict without current facts.
func unchecked(k knowledge) verdictView {
	view := verdictView{concern: concern{Tone: still, Text: say("verdict_checking")}, Mark: mark{still, say("mark_checking")}}
	if k.Err != nil {
		view = verdictView{concern{Tone: bad, Text: say("verdict_unreachable"), Next: nextForUnchecked(k.Store, k.Err)}, mark{bad, say("mark_unknown")}, causeIn(k.Store, k.Err), nil, 0}
	} else if k.Have {
		view.Next = say("next_checking", "time", k.At)
	}
	return view
}

func nextForUnchecked(store situation.Store, err error) phrase {
	outage := health.OutageOf(store, err)
	plan := remedy.Plan{{Kind: remedy.Kind(outage)}}
	switch outage {
	case health.OutageLockedOut, health.OutageOther:
		return sayPlan(plan)
	case health.OutageDisks:
		_, plan = store.Unreachable(err)
	}
	return sayPlan(situation.WithCopies(plan, store.Leads()))
}

func dataConcern(v *vaultState, f overview.Facts) concern {
	plan := f.Plan
	if len(plan) == 0 { // a vault that is whole has no remedy, and may have a first step
		plan = f.Store.Plan(f.Next)
	}
	plan = withFriendsNames(plan, f.Copies)
	c := withPlan(v, concern{Tone: bad, Text: say("verdict_"+string(f.Verdict), "n", max(f.Withstands, 0))}, plan)
	if plan.Has(situation.KindOf(status.StepReplace)) && health.Has(f.Concerns, health.ChangeUrgent) {
		c.Next = say("next_bring_back", "names", f.Next.Names) // the row of the change has the button
	}
	if f.IsLost {
		c.Text = say("verdict_gone")
	}
	survives := say("cover_operators", "n", max(f.Withstands, 0))
	isCalledSafe := coverMark(f).Tone == good
	switch f.Verdict {
	case status.VerdictSafe:
		c.Tone = coverMark(f).Tone
		if !isCalledSafe {
			c.Text = survives
		}
		if f.Withstands <= 0 {
			c.Text = say("verdict_safe_bare")
		}
		if f.Places != nil {
			c.Text = coverText(f.Places)
		}
	case status.VerdictMissing:
		if f.IsRefusing && !f.HasStopped { // stoppedConcern says it otherwise
			c.Text = c.Text.followedBy(say("no_backup_now"))
		}
	case status.VerdictEmpty:
		c.Tone = still
	case status.VerdictReduced, status.VerdictUnknown:
		c.Tone = watch
	}
	if f.Verdict == status.VerdictReduced && f.Places != nil {
		c.Text = say("cover_reduced", "cover", coverText(f.Places))
	} else if f.Verdict == status.VerdictReduced && !isCalledSafe {
		c.Text = say("cover_reduced", "cover", survives)
	}
	return c
}

// once shows each sentence and each button only once, and "There is nothing to do" only if it stands alone.
func once(rows []concern) (kept []concern) {
	said, offered := map[string]bool{}, map[string]bool{}
	for i, c := range rows {
		text := fmt.Sprint(c.Text, c.Next, c.Buttons)
		isIdle := c.Next.Key == "next_none" && len(rows) > 1
		repeatsFirst := i > 0 && fmt.Sprint(c.Next) == fmt.Sprint(rows[0].Next)
		if isIdle || repeatsFirst {
			c.Next = phrase{}
		}
		if c.Buttons = unseenButtons(c.Buttons, offered); !said[text] {
			said[text], kept = true, append(kept, c)
		}
	}
	return kept
}

func unseenButtons(all []link, seen map[string]bool) (fresh []link) {
	for _, b := range all {
		if !seen[b.URL] {
			seen[b.URL], fresh = true, append(fresh, b)
		}
	}
	return fresh
}

func sourceName(src overview.Source) phrase {
	if src.Host == "" {
		return say("as_is", "text", src.Device)
	}
	return say("source_name", "host", src.Host, "paths", src.Paths)
}

func drillMark(d overview.Drill) mark {
	switch {
	case d.Result.Failed():
		return mark{bad, say("drill_failed")}
	case d.Overdue:
		return mark{watch, say("overdue")}
	case d.Result == ledger.DrillPassed:
		return mark{good, say("drill_passed")}
	case d.Result == ledger.DrillPlanned:
		return mark{still, say("drill_planned")}
	}
	return mark{still, say("drill_dismissed")}
}

// short is the beginning of an ID, as commands take it.
func short(id string) string { return id[:min(len(id), 8)] }
