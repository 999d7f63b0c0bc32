package web

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/changes"
	"holdfast/bucket/table"
	"holdfast/web/overview"
)

// changesEvery is long, because an answer reads all writes of its span. A button and every action ask again.
const changesEvery = 15 * time.Minute

// changesView is the view model of pages/changes.html.
type changesView struct {
	answer[overview.Changes]
	Bucket, Cause, URL string
	Spans              []link // the present one has no URL
	Bars               []lossBar
	Top                int64
	Authors            []authorView
}

// lossBar stacks a period's overwrites on its deletions, in the units of the viewBox.
type lossBar struct {
	link
	X, Width            float64
	DeletedY, Deleted   float64
	ReplacedY, Replaced float64
}

type authorView struct {
	*changes.Sum
	Name phrase
	URL  string // that undoes its changes; empty if no key is recorded
}

func (s *Server) showChanges(w http.ResponseWriter, r *http.Request, v *vaultState) {
	view, chosen := changesView{Bucket: r.FormValue("bucket"), URL: v.url}, cmp.Or(r.FormValue("span"), "days")
	const day = 24 * time.Hour
	span := map[string]time.Duration{"hour": time.Hour, "days": 2 * day, "week": 7 * day, "month": 30 * day}[chosen]
	if span == 0 || !bucket.ValidName(view.Bucket) {
		s.refuse(w, r, http.StatusNotFound, say("changes_unread"), nil)
		return
	}
	for _, name := range []string{"hour", "days", "week", "month"} {
		l := link{Text: say("changes_" + name)}
		if name != chosen {
			l.URL = v.url + "/changes?" + url.Values{"bucket": {view.Bucket}, "span": {name}}.Encode()
		}
		view.Spans = append(view.Spans, l)
	}
	name := view.Bucket
	q := question[overview.Changes]{key: name + " " + chosen, every: changesEvery}
	q.work = func(ctx context.Context) (overview.Changes, error) { return v.Changes(ctx, name, span) }
	view.answer = v.changes.ask(s, q, patience).current()
	view.Cause = causeOf(view.Err)
	view.drawBars(v)
	view.listAuthors(v)
	p := vaultPage(v, "buckets", "changes", view)
	p.Live = liveQuick * 2
	s.render(w, r, p)
}

// drawBars links each bar to the last second before its first loss.
func (view *changesView) drawBars(v *vaultState) {
	for _, p := range view.Value.Periods {
		view.Top = max(view.Top, p.Deleted+p.Replaced)
	}
	const least = 3 // so that one change shows beside a million
	height := func(n int64) float64 {
		return float64(min(n, 1))*least + (chartHeight-2*least-2)*float64(n)/float64(view.Top)
	}
	step := chartWidth / float64(len(view.Value.Periods))
	for i, p := range view.Value.Periods {
		if p.Deleted+p.Replaced == 0 {
			continue
		}
		b := lossBar{X: step * float64(i), Width: step - 1.5, Deleted: height(p.Deleted), Replaced: height(p.Replaced)}
		b.DeletedY = chartHeight - b.Deleted
		b.ReplacedY = b.DeletedY - b.Replaced
		b.Text = say("changes_bar", "time", p.FirstLoss, "deleted", int(p.Deleted), "replaced", int(p.Replaced))
		if mayRewind(view.Bucket) {
			b.URL = v.doURL("rewind", "bucket", view.Bucket, "to", fieldTime(p.FirstLoss.Add(-time.Second)))
		}
		view.Bars = append(view.Bars, b)
	}
}

func fieldTime(t time.Time) string { return t.Local().Format(time.RFC3339) }

func (view *changesView) listAuthors(v *vaultState) {
	for _, sum := range view.Value.Authors {
		a := authorView{Sum: sum, Name: authorName(sum.Author)}
		if id := sum.Author.ID; id != "" && mayRewind(view.Bucket) {
			since := cmp.Or(sum.FirstLoss, sum.First)
			a.URL = v.doURL("undo-changes", "bucket", view.Bucket, "key", id, "since", fieldTime(since), "until", fieldTime(sum.Last))
		}
		view.Authors = append(view.Authors, a)
	}
}

func authorName(a table.Author) phrase {
	switch a.ID {
	case "":
		return say("changes_by_unknown")
	case table.ByLifecycle:
		return say("changes_by_lifecycle")
	case table.ByRewind:
		return say("changes_by_rewind")
	}
	return say("as_is", "text", cmp.Or(a.Name, a.ID))
}
