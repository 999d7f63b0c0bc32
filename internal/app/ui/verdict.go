package ui

import (
	"slices"

	"holdfast/internal/app/overview"
	"holdfast/internal/vault/bucketview"
	"holdfast/ledger"
	"holdfast/vault/status"
)

// mostConcerns is how many further alarms are listed below the verdict.
const mostConcerns = 6

// concern is one thing that needs a person.
type concern struct {
	Tone       tone
	Text, Next phrase
	URL        string // where the rest is; may be empty
}

// verdictView is the sentence on top.
type verdictView struct {
	concern
	Mark  mark
	Cause string    // in English
	Also  []concern // further alarms, and the state of the data if an alarm has taken its place
	More  int       // alarms that are not listed
}

// verdictOf puts the worst first. Only current facts without any alarm are called safe.
func (s *Server) verdictOf(v *vaultState, k knowledge) verdictView {
	all := slices.Concat(alarmsOf(v, k.Facts), s.jobAlarms(v), troublesOf(k.Facts))
	data := dataConcern(k.Facts)
	var view verdictView
	switch {
	case !k.Current:
		view = unchecked(k)
		if k.Have && !k.Verdict.Safe() {
			all = append([]concern{data}, all...)
		}
	case !k.Verdict.Safe():
		view = verdictView{concern: data, Mark: mark{data.Tone, say("mark_unsafe")}}
	case len(all) > 0:
		view = verdictView{concern: all[0], Mark: mark{all[0].Tone, say("mark_attention")}}
		all = append(all[1:], data)
	case k.Verdict == status.VerdictEmpty:
		view = verdictView{concern: data, Mark: mark{data.Tone, say("mark_empty")}}
	default:
		view = verdictView{concern: data, Mark: mark{data.Tone, say("mark_safe")}}
	}
	view.Also, view.More = all[:min(len(all), mostConcerns)], max(len(all)-mostConcerns, 0)
	return view
}

// unchecked is the verdict without current facts.
func unchecked(k knowledge) verdictView {
	view := verdictView{concern: concern{Tone: still, Text: say("verdict_checking")}, Mark: mark{still, say("mark_checking")}}
	if k.Err != nil {
		view = verdictView{concern{Tone: bad, Text: say("verdict_unreachable"), Next: say("next_unreachable")}, mark{bad, say("mark_unknown")}, causeOf(k.Err), nil, 0}
	} else if k.Have {
		view.Next = say("next_checking", "time", k.At)
	}
	return view
}

func dataConcern(f overview.Facts) concern {
	c := concern{Tone: bad, Text: say("verdict_"+string(f.Verdict), "n", max(f.Withstands, 0)), Next: say("next_"+string(f.Next.Kind), "names", f.Next.Names, "code", f.Next.Code)}
	switch f.Verdict {
	case status.VerdictSafe:
		if c.Tone = good; f.Withstands <= 0 {
			c.Text = say("verdict_safe_bare")
		}
	case status.VerdictEmpty:
		c.Tone = still
	case status.VerdictReduced, status.VerdictUnknown:
		c.Tone = watch
	}
	return c
}

// alarmsOf lists what holdfast status --exit-code reports besides the verdict, in its order.
func alarmsOf(v *vaultState, f overview.Facts) (all []concern) {
	for _, r := range f.Requests {
		if r.Attention {
			all = append(all, concern{bad, askedFor(r), howToVeto(f, r), v.url + "/deletions"})
		}
	}
	for _, part := range f.Unseen {
		all = append(all, concern{watch, say("unseen_" + string(part)), say("next_unseen"), ""})
	}
	for _, src := range f.Sources {
		switch {
		case src.Empty:
			all = append(all, concern{watch, say("source_was_empty", "source", sourceName(src)), say("next_source_empty"), ""})
		case src.Overdue:
			all = append(all, concern{watch, say("source_is_overdue", "source", sourceName(src), "time", src.Last), say("next_source"), v.url + "/jobs"})
		}
	}
	if b := f.Buckets; b != nil && b.Alarm != "" {
		all = append(all, bucketConcern(b))
	}
	for _, r := range f.Requests {
		if r.Unnoticed {
			all = append(all, concern{watch, say("in_trash", "n", r.Snapshots), say("next_unnoticed", "id", short(r.ID)), v.url + "/deletions"})
		}
	}
	for _, d := range f.Drills {
		if d.Result.Failed() || d.Overdue {
			all = append(all, concern{watch, say("drill_alarm", "device", d.Device, "state", drillMark(d).Word), say("next_drill"), ""})
		}
	}
	if len(f.Urgent) > 0 {
		all = append(all, concern{watch, say("change_is_urgent", "names", f.Urgent), say("next_follow"), ""})
	}
	return all
}

// troublesOf lists what holdfast status warns of, although its exit code stays.
func troublesOf(f overview.Facts) (all []concern) {
	if f.Accusations > 0 {
		all = append(all, concern{bad, say("signed_twice"), say("next_status"), ""})
	}
	if f.LostVotes > 0 {
		all = append(all, concern{watch, say("lost_votes", "n", f.LostVotes), say("next_renew_votes"), ""})
	}
	if len(f.Ending) > 0 {
		all = append(all, concern{watch, say("ending", "names", f.Ending), say("next_status"), ""})
	}
	return all
}

func bucketConcern(b *overview.Buckets) concern {
	c := concern{Tone: watch, Text: say("buckets_" + string(b.Alarm)), Next: say("next_start_gateway")}
	switch {
	case b.Alarm == bucketview.Unusable:
		c.Tone, c.Next = bad, say("next_undo")
	case b.Alarm == bucketview.Unchecked:
		c.Next = say("next_unseen")
	case b.Running:
		c.Next = say("next_status")
	}
	return c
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
