package web

import (
	"slices"
	"strings"

	"holdfast/health"
	"holdfast/health/lossalarm"
	"holdfast/internal/system/shell"
	"holdfast/ledger"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/follow"
	"holdfast/web/overview"
)

// concernsOf words what stands beside the verdict. Jobs are read now, since the page can run them.
func (s *Server) concernsOf(v *vaultState, f overview.Facts) (alarms, notes []concern) {
	all := slices.DeleteFunc(slices.Clone(f.Concerns), func(c overview.Concern) bool {
		return slices.Contains(health.VerdictKinds(), c.Kind) || slices.Contains(health.JobKinds(), c.Kind)
	})
	recorded := s.recordedJobs(v)
	if health.Has(f.Concerns, lossalarm.SuddenLoss) && !health.Has(f.Concerns, health.JobFailed) {
		recorded = slices.DeleteFunc(recorded, health.OnlyEmptied)
	}
	for _, c := range health.Page.Select(append(all, health.OfJobs(recorded)...)) {
		rows := rowsOf(v, f, c)
		if rows == nil {
			rows = s.placeRowsOf(v, f, c)
		}
		if rows == nil {
			rows = offsiteRowsOf(v, f, c)
		}
		if rows == nil {
			rows = spaceRowsOf(f, c)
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

// rowsOf words a concern in the reader's language; nil if the page has no words for it.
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
	case health.JobFailed, health.JobMissed, health.JobUnknown:
		text := say("job_alarm_"+strings.TrimPrefix(string(c.Kind), "job_"), "job", c.Key)
		return []concern{{watch, text, say("next_job"), v.url + "/jobs", nil}}
	case health.KeepRulesStuck:
		return []concern{withPlan(v, concern{Tone: toneOf(c), Text: say("job_rules_stuck", "job", c.Key)}, c.Plan())}
	case health.LongPastOff:
		return []concern{{still, say("past_off"), say("past_off_next", "command", c.Next), "", nil}}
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
		return []concern{{Tone: toneOf(c), Text: say("some_" + string(c.Kind)), Next: say("next_status")}}
	case health.MarginLow:
		return []concern{marginRow(f, c)}
	default:
		return plainRowsOf(f, c)
	}
	return rows
}

// plainRowsOf words the concerns that lead to no page or action; nil for any other.
func plainRowsOf(f overview.Facts, c overview.Concern) []concern {
	switch c.Kind {
	case health.ReplacementsSpent:
		return []concern{{Tone: still, Text: say("replacements_spent"), Next: say("next_status")}}
	case health.VotedTwice, health.SignedTwice:
		return []concern{{toneOf(c), say("signed_twice"), say("next_status"), "", nil}}
	case health.RunsOut:
		return []concern{{watch, say("ending", "names", f.Ending), say("next_status"), "", nil}}
	case health.Eviction:
		return []concern{{watch, say("evicting", "names", f.Evicting), say("next_status"), "", nil}}
	case health.OldVaultEviction, health.OldVaultMargin:
		return []concern{oldVaultRow(c)}
	case health.HistoryWithheld:
		return []concern{{watch, say("history_withheld"), say("next_status"), "", nil}}
	case health.WeakRelays:
		return []concern{{still, say("weak_relays", "relayed", f.Relayed, "relays", f.Relays), say("next_relay"), "", nil}}
	case health.SoleEntrance:
		return []concern{{still, say("sole_entrance", "name", f.Entrance), say("next_host_name"), "", nil}}
	case health.DumpMissing:
		job, folder, _ := strings.Cut(c.Key, "/")
		dismiss := "holdfast config change " + job + " --without-dump " + shell.Quote(folder)
		return []concern{{still, say("dump_missing", "folder", folder), say("next_dump", "command", dismiss), "", nil}}
	case health.NotResumed, health.NotScheduled:
		return []concern{resumeRow(f, c)}
	case health.ZoneNeeded:
		return []concern{{still, say("zone_needed", "names", c.Key), say("next_status"), "", nil}}
	case health.KitOutdated:
		return []concern{{still, say("kit_outdated"), say("kit_outdated_next"), "", nil}}
	case health.NarrowSpread:
		return []concern{{still, say("narrow_spread"), say("next_status"), "", nil}}
	}
	return nil
}

// oldVaultRow words a danger to the history that a move has left behind.
func oldVaultRow(c overview.Concern) concern {
	name, _, _ := strings.Cut(c.Key, "/")
	text := say("old_vault_margin", "name", name)
	if c.Kind == health.OldVaultEviction {
		text = say("old_vault_eviction", "name", name)
	}
	return concern{toneOf(c), text, say("next_status"), "", nil}
}

// resumeRow words what a lost machine did, and this one does not do yet.
func resumeRow(f overview.Facts, c overview.Concern) concern {
	if c.Kind == health.NotScheduled {
		return concern{still, say("not_scheduled", "job", c.Key), say("next_schedule", "command", health.HintSchedule(f.Idle, c.Key)), "", nil}
	}
	machine, items, _ := strings.Cut(c.Key, "/")
	return concern{still, say("not_resumed", "machine", machine, "items", items), say("next_resume", "command", c.Next), "", nil}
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
		return []concern{withPlan(v, concern{Tone: watch, Text: say("lost_votes", "n", f.LostVotes)}, f.Store.Plan(f.NextForVotes))}
	case len(f.Due) == 0:
		return nil
	}
	kind := f.Due[0].Kind
	row := concern{Tone: toneOf(c), Text: say("due_"+string(kind), "names", due(kind)), Next: say("change_is_due")}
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
