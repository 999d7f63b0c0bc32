package web

import (
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/health"
	"holdfast/health/situation"
	"holdfast/ledger"
	"holdfast/vault/status"
	"holdfast/web/overview"
)

// concern is one thing that needs a person.
type concern struct {
	Tone       tone
	Text, Next phrase
	URL        string // where the rest is; may be empty
	Buttons    []link // the actions that resolve it
}

// verdictOf is the headline of a vault.
func (s *Server) verdictOf(v *vaultState, k knowledge) verdictView {
	if rest, isResting := s.restOf(v); isResting {
		return s.restingVerdict(v, k, rest)
	}
	k.Store = s.storeOf(v, k.Facts)
	alarms, notes := s.concernsOf(v, k.Facts)
	data := dataConcern(v, k.Facts)
	o := outcome{claim: data, word: say("mark_unsafe"), isUnconfirmed: k.Outdated}
	switch {
	case !k.Current:
		o = s.unchecked(k)
		isOutdated := k.Err != nil && callsDataReadable(k.Verdict)
		if k.Have && !k.Verdict.Safe() && !isOutdated {
			o.present = []concern{data}
		}
	case k.HasStopped:
		o.claim, o.present = stoppedConcern(v, k.Facts), []concern{data}
	case k.Verdict == status.VerdictEmpty:
		o.word = say("mark_empty")
	case k.Verdict == status.VerdictReduced:
		o.word = say("mark_attention")
	case k.Verdict.Safe():
		o.word = coverMark(k.Facts).Word
	}
	if o.claim.Tone.IsAlarm() && k.Store.HasFault() { // the disk is the cause of all that follows
		o.claim.Text, o.isPinned = sayFaults(k.Store).followedBy(o.claim.Text), true
	}
	o.present = slices.Concat(o.present, alarms, notes)
	view := judge(o)
	view.Cause = causeOf(k.Err)
	return view
}

// sayFaults names each folder of a store that does not work.
func sayFaults(store situation.Store) (all phrase) {
	for _, f := range store.Faulty() {
		key := "disk_" + string(f.Fault)
		if f.IsFull {
			key = "disk_full"
		}
		all = all.followedBy(say(key, "path", f.Path))
	}
	return all
}

// restingVerdict reports only what needs no disk, as status does while a job keeps the disk unmounted.
func (s *Server) restingVerdict(v *vaultState, k knowledge, rest concern) verdictView {
	look := func(ctx context.Context) ([]overview.Concern, error) {
		all, _ := health.WithoutDisks(ctx, s.cfg.Home, v.name, s.now()) // the others count beside a damaged record
		return all, nil
	}
	found := v.resting.ask(s, question[[]overview.Concern]{every: freshFor, work: look}, time.Second)
	rows, _ := s.concernsOf(v, overview.Facts{Concerns: found.Value, Copies: k.Copies})
	for _, j := range s.recordedJobs(v) {
		if !j.Succeeded.IsZero() {
			rows = append(rows, concern{Tone: still, Text: say("job_succeeded_at", "job", j.Name, "time", j.Succeeded)})
		}
	}
	return judge(outcome{claim: rest, word: say("mark_resting"), present: rows})
}

// callsDataReadable reports whether a verdict that is not safe still says that no data is lost.
func callsDataReadable(v status.Verdict) bool {
	return slices.Contains([]status.Verdict{status.VerdictMissing, status.VerdictNoBackups, status.VerdictCutOff}, v)
}

// stoppedConcern says what to do without a quorum. A recovered machine has no jobs that a move could run first.
func stoppedConcern(v *vaultState, f overview.Facts) concern {
	c := concern{Tone: bad, Text: say("backups_stopped", "able", f.Voters.Able, "operators", f.Voters.Members, "quorum", f.Voters.Quorum)}
	c.Next, c.Buttons = say("backups_stopped_next", "names", f.Next.Names), []link{v.button("move")}
	if health.Has(f.Concerns, health.MoveUnfinished) {
		c.Text, c.Next = say("backups_moving"), say("concern_move_unfinished_next")
	} else if f.Rights == ledger.Append { // a move must read the vault
		c.Next, c.Buttons = say("next_bring_back", "names", f.Next.Names), nil
	} else if !f.Rights.CanAppend() {
		c.Next, c.Buttons = say("backups_stopped_recovered", "names", f.Next.Names), nil
	}
	return c
}

// unchecked is the outcome without current facts. The alarms of older ones do not take its place.
func (s *Server) unchecked(k knowledge) outcome {
	if k.Err == nil {
		asking := concern{Tone: still, Text: say("verdict_checking")}
		if k.Have {
			asking.Next = say("next_checking", "time", k.At)
		}
		return outcome{claim: asking, isPinned: true, isUnconfirmed: true}
	}
	c := concern{Tone: bad, Text: say("verdict_unreachable"), Next: nextForUnchecked(k.Store, k.Err)}
	if !k.Store.Alone && health.OutageOf(k.Store, k.Err) != health.OutageLockedOut {
		c.Buttons = []link{s.button("mend")}
	}
	return outcome{claim: c, word: say("mark_unknown")}
}

func nextForUnchecked(store situation.Store, err error) phrase {
	outage := health.OutageOf(store, err)
	next := say("next_" + string(outage))
	switch outage {
	case health.OutageLockedOut, health.OutageOther:
		return next
	case health.OutageDisks:
		_, plan := store.Unreachable(err)
		return sayPlan(situation.WithCopies(plan, store.Leads()))
	}
	return next.followedBy(sayPlan(situation.WithCopies(nil, store.Leads())))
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
	isCalledSafe := coverMark(f).Tone == sound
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
		return mark{sound, say("drill_passed")}
	case d.Result == ledger.DrillPlanned:
		return mark{still, say("drill_planned")}
	}
	return mark{still, say("drill_dismissed")}
}

// short is the beginning of an ID, as commands take it.
func short(id string) string { return id[:min(len(id), 8)] }
