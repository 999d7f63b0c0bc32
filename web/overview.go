package web

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"holdfast/health"
	"holdfast/ledger"
	"holdfast/web/overview"
)

// How many calendars and events one page has.
const (
	sourceRows = 6
	newsRows   = 10
)

type overviewView struct {
	Verdict verdictView
	Facts   knowledge
	Several bool // commands need --vault
	Name    string
	Blind   bool // this device may not read

	Everyday everyday
	News     paged[eventView]
	Seen     []link // acknowledges the news

	Last      phrase // the newest backup; zero if there is none
	Margin    phrase // may be zero
	Operators []operatorView
	Disks     []diskView
	Room      phrase // may be zero
	Loss      concern
	Sources   paged[sourceView]
	Growth    *chart
	Drills    []drillView
	Databases []databaseView
	Committed phrase // the newest commit of the buckets
	Buckets   string // their URL
}

// everyday is the buttons on top.
type everyday struct {
	URL       string   // of the jobs' page
	Jobs      []string // that the button runs
	IsRunning bool
	NoJob     phrase // how to make one; zero if there is one, or if a button or a concern leads there
	Restore   string // empty if this machine may not read
	More      []link
}

type eventView struct {
	Time time.Time
	Text phrase
}

type operatorView struct {
	overview.Operator
	Mark        mark
	Chosen      bool
	Holds, Free phrase  // either may be zero
	Level       float64 // the top of what it holds, in the drawing
}

type sourceView struct {
	overview.Source
	Mark     mark
	Ago      phrase
	Calendar calendar
}

type drillView struct {
	overview.Drill
	Mark mark
	Ago  phrase
}

func (s *Server) showOverview(w http.ResponseWriter, r *http.Request, v *vaultState) {
	v.facts.renewFor(r)
	k, now := s.know(v), s.now()
	names, _ := s.names() // inVault has read them
	view := overviewView{Verdict: s.verdictOf(v, k), Facts: k, Several: len(names) > 1, Name: v.name, Blind: k.Rights == ledger.Append, Growth: chartOf(k.Growth)}
	view.Everyday, view.Seen = s.everydayOf(v, k), []link{v.button("seen")}
	view.News = pageOf(r, "news", newsRows, k.News.Events, func(e overview.Event) eventView {
		return eventView{e.Time, sayNews(e.Kind, e.Text)}
	})
	view.Operators = operatorViews(k, r.URL.Query()["lose"])
	view.Disks, view.Room = diskViews(k.Space, now), roomText(k.Room)
	view.Margin = marginText(k.Margin)
	view.Databases = databaseViews(k.Databases)
	view.Loss = s.lossOf(v, view.Operators)
	view.Sources = pageOf(r, "sources", sourceRows, k.Sources, func(src overview.Source) sourceView {
		return sourceView{src, sourceMark(src), ago(src.Last, now), calendarOf(src.Days, now)}
	})
	if len(k.Sources) > 0 {
		view.Last = ago(slices.MaxFunc(k.Sources, func(a, b overview.Source) int { return a.Last.Compare(b.Last) }).Last, now)
	}
	if k.Buckets != nil {
		view.Committed, view.Buckets = ago(k.Buckets.Committed, now), v.bucketsURL()
	}
	for _, d := range k.Drills[:min(len(k.Drills), mostConcerns)] {
		one := drillView{Drill: d, Mark: drillMark(d)}
		if d.Result != ledger.DrillPlanned {
			one.Ago = ago(d.Time, now)
		}
		view.Drills = append(view.Drills, one)
	}
	s.render(w, r, s.factsPage(v, k, "overview", view))
}

func (s *Server) everydayOf(v *vaultState, k knowledge) everyday {
	e, all := everyday{URL: v.tabURL("jobs")}, s.jobsOf(v)
	for _, j := range all.Jobs {
		if j.Edits != nil || j.File != s.cfg.JobsFile { // one that has left the file cannot be run, and has no edits
			e.Jobs, e.IsRunning = append(e.Jobs, j.Name), e.IsRunning || j.Open
		}
	}
	if k.Rights != ledger.Append {
		e.Restore = v.tabURL("snapshots")
	}
	switch {
	case k.Rights == ledger.Read:
		e.More = []link{v.button("resume")}
	case len(e.Jobs) == 0 && all.Unread.Key == "" && !health.Has(k.Concerns, health.NotResumed):
		e.NoJob = say("no_job_yet")
	}
	if k.Rights == ledger.Full && len(k.Copies) > 0 {
		e.More = append(e.More, link{URL: v.doURL("offsite"), Text: say("offsite_another")})
	} else if k.Rights == ledger.Full && !health.Has(k.Concerns, health.OneMachine) { // that note has the button
		e.More = append(e.More, v.button("offsite"))
	}
	if _, isResting := s.restOf(v); s.usesStore(v) && !isResting {
		e.More = append(e.More, s.button("unplug"))
	}
	return e
}

func sourceMark(src overview.Source) mark {
	switch {
	case src.Empty:
		return mark{watch, say("source_empty")}
	case src.Overdue:
		return mark{watch, say("overdue")}
	}
	return mark{}
}

func operatorViews(k knowledge, chosen []string) (all []operatorView) {
	sum, most := int64(0), int64(1)
	for _, o := range k.Operators {
		sum, most = sum+o.Shards, max(most, o.Shards)
	}
	for _, o := range k.Operators {
		view := operatorView{
			Operator: o, Mark: mark{sound, say("operator_ok")}, Chosen: slices.Contains(chosen, o.Key),
			Holds: say("operator_holds", "percent", int(100*o.Shards/max(sum, 1))), Level: drumBottom - 26*float64(o.Shards)/float64(most),
		}
		view.drawAsDisk(k.Facts)
		switch {
		case o.Refuses:
			view.Mark = mark{bad, say("operator_refuses")}
		case len(o.Absent) > 0:
			view.Mark = mark{bad, say("folders_silent", "names", o.Absent)}
		case o.Silent:
			view.Mark = mark{bad, say("operator_silent")}
		case o.Doubted:
			view.Mark = mark{watch, say("operator_doubted")}
		case o.Missing > 0:
			view.Mark = mark{watch, say("operator_lacks")}
		case !k.Current:
			view.Mark = mark{still, say("operator_unchecked")}
		}
		all = append(all, view)
	}
	return all
}

// lossOf says what the loss of the chosen operators would mean.
func (s *Server) lossOf(v *vaultState, operators []operatorView) concern {
	var keys, names []string
	for _, o := range operators {
		if o.Chosen {
			keys, names = append(keys, o.Key), append(names, o.Name)
		}
	}
	if len(keys) == 0 {
		return concern{Text: say("loss_choose")}
	}
	// With the period in the key, an answer from long ago is dropped instead of shown.
	key := fmt.Sprint(strings.Join(keys, " "), s.now().Truncate(currentFor).Unix())
	a := v.loss.ask(s, question[overview.Loss]{key, time.Minute, func(ctx context.Context) (overview.Loss, error) { return v.WhatIf(ctx, keys) }}, patience)
	switch {
	case a.Err != nil:
		return concern{Tone: watch, Text: say("loss_failed"), Next: nextForUnchecked(s.askStore(v.name), a.Err)}
	case !a.Have:
		return concern{Tone: still, Text: say("loss_working")}
	}
	return lossConcern(a.Value, names)
}

// lossConcern is never red: the loss is only imagined.
func lossConcern(l overview.Loss, names []string) concern {
	c := concern{Tone: watch, Text: say("loss_"+string(l.Fate), "names", names, "broken", l.Broken, "n", l.Snapshots)}
	switch {
	case l.Copy != nil && l.Copy.Behind:
		c.Text = say("loss_copy_lacks", "names", names, "address", l.Copy.Place(), "time", l.Copy.AsOf)
	case l.Copy != nil:
		c.Text = say("loss_only_copy", "names", names, "address", l.Copy.Place())
	case l.Fate == health.FateSnapshotsLost && l.Buckets:
		c.Next = say("loss_buckets", "names", names)
	case l.Fate == health.FateSnapshotsLost, l.Fate == health.FateObjectsLost:
		c.Next = say("loss_spread")
	case !l.Backups:
		c.Next = say("loss_no_backups")
	case l.Fate == health.FateSurvives && l.Places != nil:
		c.Tone, c.Next = sound, say("loss_backups_go_on")
	case l.Fate == health.FateSurvives:
		c.Tone, c.Next = sound, say("loss_backups", "n", max(l.Withstands, 0))
	}
	return c
}
