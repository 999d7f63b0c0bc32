package web

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/health"
	"holdfast/health/lossalarm"
	"holdfast/internal/language"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/follow"
	"holdfast/vault/jobs"
	"holdfast/web/overview"
)

// concernsOf words what stands beside the verdict. Jobs are read now, since the page can run them.
func (s *Server) concernsOf(v *vaultState, f overview.Facts) (alarms, notes []concern) {
	all := slices.DeleteFunc(slices.Clone(f.Concerns), func(c overview.Concern) bool {
		return slices.Contains(health.VerdictKinds(), c.Kind) || slices.Contains(health.JobKinds(), c.Kind)
	})
	recorded := slices.DeleteFunc(s.recordedJobs(v), func(j jobs.State) bool {
		return slices.Contains(f.ExplainedJobs, j.Name) && health.OnlyEmptied(j)
	})
	for _, c := range health.Page.Select(append(all, health.OfJobs(recorded)...)) {
		var rows []concern
		for _, words := range []func(*vaultState, overview.Facts, overview.Concern) []concern{
			rowsOf, s.placeRowsOf, offsiteRowsOf, spaceRowsOf, s.plainRowsOf,
		} {
			if rows == nil {
				rows = words(v, f, c)
			}
		}
		for i, row := range rows {
			rows[i] = withStepsOf(v, f, row, c)
		}
		if rows == nil && c.Kind != health.Blind { // the verdict itself may be what is unknown
			rows = []concern{rowOf(v, c)}
		}
		if c.NeedsPerson() {
			alarms = append(alarms, rows...)
		} else {
			notes = append(notes, rows...)
		}
	}
	if _, unread := s.loadJobs(); unread != nil {
		afterCritical := len(slices.DeleteFunc(slices.Clone(alarms), func(c concern) bool { return c.Tone != bad }))
		alarms = slices.Insert(alarms, afterCritical, concern{watch, s.sayJobsUnread(unread), say("jobs_unread_next"), v.url + "/jobs", nil})
	}
	alarms = append(alarms, harmedCopyRows(v, f)...)
	if len(alarms) == 0 && len(f.Warnings) > 0 && f.Verdict.Safe() {
		alarms = []concern{{Tone: watch, Text: say("check_warned"), Next: say("next_status")}}
	}
	return alarms, append(copyRows(f), notes...)
}

func toneOf(c overview.Concern) tone {
	switch {
	case c.IsCritical():
		return bad
	case c.NeedsPerson():
		return watch
	}
	return still
}

// rowsOf words a concern that needs more than one sentence for its kind; nil for any other.
func rowsOf(v *vaultState, f overview.Facts, c overview.Concern) (rows []concern) {
	switch c.Kind {
	case health.RequestOpen, health.DeletionUnread:
		return requestRowsOf(v, f, c)
	case health.SourceOverdue, health.SourceEmpty:
		return sourceRowsOf(v, f, c)
	case health.Blind:
		for _, part := range f.Unseen {
			rows = append(rows, concern{watch, say("unseen_" + string(part)), nextForUnseen(f.Store), "", nil})
		}
	case health.DrillFailed, health.DrillOverdue:
		if i := slices.IndexFunc(f.Drills, func(d overview.Drill) bool { return d.Key == c.Key }); i >= 0 {
			d := f.Drills[i]
			return []concern{{watch, say("drill_alarm", "device", d.Device, "state", drillMark(d).Word), say("next_drill"), "", nil}}
		}
	case health.KeepRulesStuck:
		return []concern{withPlan(v, concern{Tone: toneOf(c), Text: say("job_rules_stuck", "job", c.Key)}, c.Plan())}
	case health.BucketsAlarm:
		if f.Buckets != nil {
			return []concern{bucketRow(v, f)}
		}
	case lossalarm.SuddenLoss, lossalarm.BucketLoss:
		return lossRowsOf(v, f, c)
	case health.ChangeUrgent, health.ChangeDue, health.OperatorLeaving, health.VotesLost:
		return operatorRowsOf(v, f, c)
	case health.OperatorAway, health.OperatorTrouble:
		if !f.Verdict.Safe() { // the verdict names them
			return []concern{}
		}
	case health.MarginLow:
		return []concern{marginRow(f, c)}
	}
	return rows
}

// plainRowsOf words a concern with the keys concern_KIND and concern_KIND_next; nil if its kind has no such sentence.
func (s *Server) plainRowsOf(v *vaultState, f overview.Facts, c overview.Concern) []concern {
	key, english := "concern_"+string(c.Kind), s.voices[language.English].Text
	if english[key] == "" {
		return nil
	}
	values := valuesOf(f, c)
	row := concern{Tone: toneOf(c), Text: say(key, values...), Next: say("next_status")}
	if english[key+"_next"] != "" {
		row.Next = say(key+"_next", values...)
	}
	switch c.Kind {
	case health.JobFailed, health.JobMissed, health.JobUnknown:
		row.Tone, row.Next, row.URL = watch, say("next_job"), v.tabURL("jobs")
		if job, _ := jobs.OpenBook(s.cfg.Home.Dir).State(c.Key, s.now()); health.IsRemoved(job) {
			row.Next = say("next_job_removed", "job", c.Key)
		}
	case health.GrowthWaits:
		row.Buttons = []link{v.button("add-guardian"), v.button("move")}
	case health.MoveUnfinished:
		row.Buttons = []link{v.button("move")}
	}
	return []concern{row}
}

// valuesOf returns what such sentences can name. A key of two parts is a name, a slash and the rest.
func valuesOf(f overview.Facts, c overview.Concern) []any {
	name, rest, _ := strings.Cut(c.Key, "/")
	names := map[overview.ConcernKind][]string{
		health.RunsOut: f.Ending, health.Eviction: f.Evicting, health.WeakRelays: f.Relayed, health.SoleEntrance: {f.Entrance},
		health.SeatMoving: f.Handover.Moving, health.SeatSpare: f.Handover.Spare,
	}[c.Kind]
	command := remedy.Remedy{Text: c.Next}
	switch c.Kind {
	case health.DumpMissing:
		command = remedy.Command{"config", "change", name, "--without-dump", rest}.Step()
	case health.NotScheduled:
		command = health.HintSchedule(f.Idle, c.Key)
	case health.MovedOut:
		name = filepath.Base(c.Key)
	case health.SeatSpare:
		name = cmp.Or(names...)
	}
	return []any{"key", c.Key, "name", name, "rest", rest, "names", names, "relays", f.Relays, "command", wholeText(command.String())}
}

// operatorRowsOf words what has happened to operators. What a closed network makes due is one row, whatever else it causes.
func operatorRowsOf(v *vaultState, f overview.Facts, c overview.Concern) []concern {
	due := func(kind follow.Kind) (names []string) {
		for _, d := range f.Due {
			if d.Kind == kind {
				names = append(names, d.Name)
			}
		}
		return names
	}
	leaving := slices.DeleteFunc(slices.Clone(f.Leaving), func(name string) bool {
		return slices.ContainsFunc(f.Due, func(d overview.Due) bool { return d.Name == name })
	})
	covered := health.Has(f.Concerns, health.ChangeUrgent)
	switch {
	case covered && (c.Kind == health.OperatorLeaving && len(leaving) == 0 || c.Kind == health.VotesLost && due(follow.Renew) != nil):
		return []concern{}
	case c.Kind == health.OperatorLeaving:
		return []concern{{Tone: watch, Text: say("due_leaves", "names", f.Leaving), Next: say("next_status")}}
	case c.Kind == health.VotesLost:
		return []concern{withPlan(v, concern{Tone: watch, Text: say("lost_votes", "n", f.LostVotes)}, c.Plan())}
	case len(f.Due) == 0:
		return nil
	}
	kind := f.Due[0].Kind
	row := concern{Tone: toneOf(c), Text: say("due_"+string(kind), "names", due(kind)), Next: say("change_is_due")}
	if c.Plan().Has(health.AwaitOperators) { // the vault follows its operators
		return []concern{withPlan(v, row, c.Plan())}
	}
	if row.Buttons = []link{v.button("follow")}; c.NeedsPerson() {
		row.Next = say("next_follow")
	}
	if slices.ContainsFunc(f.Requests, func(r overview.Request) bool { return r.Kind == ledger.RequestCharter && r.State.Open() }) {
		row.Next, row.Buttons = say("next_after_request"), nil // a new change would void it
	}
	if f.LacksQuorum {
		row.Next, row.Buttons = say("next_after_quorum"), nil
	}
	return []concern{row}
}

func requestRowsOf(v *vaultState, f overview.Facts, c overview.Concern) []concern {
	i := slices.IndexFunc(f.Requests, func(r overview.Request) bool { return r.ID == c.Key })
	if i < 0 {
		return nil
	}
	r, url := f.Requests[i], v.url+"/deletions"
	if c.Kind == health.RequestOpen {
		next, buttons := adviceOn(v, f, r)
		return []concern{{bad, askedFor(r), next, url, buttons}}
	}
	buttons := []link{v.button("undo", "request", r.ID), v.button("acknowledge")}
	return []concern{{watch, say("in_trash", "n", r.Snapshots), say("next_trash"), url, buttons}}
}

func sourceRowsOf(v *vaultState, f overview.Facts, c overview.Concern) (rows []concern) {
	for _, src := range f.Sources {
		switch {
		case src.Device != c.Key:
		case c.Kind == health.SourceEmpty && src.Empty:
			rows = append(rows, concern{watch, say("source_was_empty", "source", sourceName(src)), say("next_source_empty"), "", nil})
		case c.Kind == health.SourceOverdue && src.Overdue:
			text := say("source_is_overdue", "source", sourceName(src), "time", src.Last)
			rows = append(rows, concern{watch, text, say("next_source"), v.url + "/jobs", nil})
		}
	}
	return rows
}

func bucketRow(v *vaultState, f overview.Facts) concern {
	b := f.Buckets
	c := concern{Tone: watch, Text: say("buckets_" + string(b.Alarm)), Next: say("next_start_gateway")}
	switch {
	case b.Alarm == bucketview.Unusable:
		c.Tone, c.Next, c.Buttons = bad, say("next_undo"), []link{v.button("undo")}
	case b.Alarm == bucketview.Unchecked:
		c.Next = nextForUnseen(f.Store)
	case b.Running:
		c.Next = say("next_status")
	}
	return c
}
