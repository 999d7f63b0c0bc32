package web

import (
	"context"
	"net/http"
	"slices"
	"time"

	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/web/overview"
)

// endedRows is how many earlier requests a guardian sees.
const endedRows = 5

type docketView struct {
	Verdict verdictView
	Trouble []string
	Outcome *taskView // of an act on a request that has no card any more
	Earlier *taskView // in its place while other requests wait, below them
	Cards   paged[card]
	Ended   []endedRow
}

// card is a request that a guardian can still act on.
type card struct {
	meaning
	ID       string
	Mark     mark
	Approved bool
	Next     []phrase
	Choices  []choice
	Outcome  *taskView
}

// choice is a button, and what follows if it is confirmed.
type choice struct {
	Act            overview.Act
	Label, Confirm phrase
	Effects        []phrase
	NotLast        bool // the effects say that another approval must follow
}

type endedRow struct {
	overview.Matter
	Text phrase
}

// isRequested is false for automatic expiry, which needs no guardian.
func isRequested(m overview.Matter) bool { return m.Kind != ledger.RequestExpiry }

func taskNames(id string) []string {
	return []string{string(overview.Approve) + id, string(overview.Veto) + id, string(overview.Undo) + id}
}

func (s *Server) showDocket(w http.ResponseWriter, r *http.Request, g guarded) {
	g.docket.renewFor(r)
	k := s.docketOf(g)
	d, acts := k.Value, kind("act", g.Vault)
	view := docketView{Verdict: k.verdict(g), Trouble: slices.Clone(d.Doubts), Outcome: s.latest(acts)}
	for _, err := range []error{k.Err, d.KeyErr} {
		if err != nil {
			view.Trouble = append(view.Trouble, causeOf(err))
		}
	}
	view.Cards = pageOf(r, "requests", requestRows, slices.Concat(d.Open, d.Trash), func(m overview.Matter) card {
		c := cardOf(g.Name, m, k.Current)
		if c.Outcome = s.latest(acts, taskNames(m.ID)...); c.Outcome != nil && view.Outcome != nil && c.Outcome.Started.Equal(view.Outcome.Started) {
			view.Outcome = nil
		}
		return c
	})
	hasBoth := len(d.Open) > 0 && len(d.Ended) > 0
	if last := view.Outcome; hasBoth && last != nil && last.Result.Tone != bad {
		view.Earlier, view.Outcome = last, nil
	}
	for _, m := range d.Ended[:min(len(d.Ended), endedRows)] {
		text := say("ended_deletion")
		if m.Kind == ledger.RequestCharter {
			text = say("ended_rules")
		}
		view.Ended = append(view.Ended, endedRow{m, text})
	}
	s.render(w, r, s.wardPage(g, k, "docket", view))
}

// cardOf offers an approval only on current facts. A veto or an undo destroys nothing, and is always offered.
func cardOf(vault string, m overview.Matter, current bool) card {
	c := card{meaning: meaningOf(vault, m), ID: m.ID, Mark: mark{bad, say("state_" + string(m.State))}, Approved: m.Approved, Next: whatFollows(m, m.Next)}
	if !m.State.Open() {
		c.Mark, c.Next = mark{watch, say("stage_trash")}, []phrase{say("follows_erased")}
		if !isRequested(m) {
			c.Mark.Tone = still
		}
		if until := m.Facts.UndoUntil; !until.IsZero() {
			c.Next = []phrase{say("follows_undo_until", "time", until)}
		}
		c.Choices = []choice{{overview.Undo, say("undo"), say("undo_confirm"), []phrase{say("undo_effect")}, false}}
		return c
	}
	veto := choice{overview.Veto, say("veto"), say("veto_confirm"), []phrase{say("veto_effect")}, false}
	if m.Overridable {
		veto.Effects = []phrase{say("veto_overridable")}
	}
	c.Choices = []choice{veto}
	if current && !m.Approved {
		c.Choices = append(c.Choices, choice{overview.Approve, say("approve"), say("approve_confirm"), afterApproval(m), m.Next.Missing > 1})
	}
	return c
}

// afterApproval says what would follow one more approval.
func afterApproval(m overview.Matter) []phrase {
	switch n := m.Next; {
	case n.Step != requests.StepApprovals:
		return whatFollows(m, n)
	case n.Missing > 1:
		return append([]phrase{say("approve_not_last", "n", n.Missing-1)}, afterApprovals(m, n)...)
	default:
		return append([]phrase{say("approve_last")}, afterApprovals(m, n)...)
	}
}

// whatFollows says what an open request waits for, and what comes after that.
func whatFollows(m overview.Matter, n requests.Next) []phrase {
	switch {
	case n.Step == requests.StepApprovals:
		return append([]phrase{say("follows_approvals", "n", n.Missing, "names", n.Undecided)}, afterApprovals(m, n)...)
	case n.Step == requests.StepCooling && !n.Soonest.IsZero():
		earliest := slices.MaxFunc([]time.Time{n.Soonest, m.RetainedUntil}, time.Time.Compare)
		return []phrase{say("follows_cooling", "time", earliest), afterwards(m, n)}
	case n.Step == requests.StepRetention:
		return []phrase{say("follows_retention"), afterwards(m, n)}
	case n.Step == requests.StepRun:
		return []phrase{say("follows_run"), afterwards(m, n)}
	case n.Step == requests.StepMembers || n.Step == requests.StepCooling:
		return append([]phrase{say("follows_members")}, afterApprovals(m, n)...)
	}
	return nil
}

func afterApprovals(m overview.Matter, n requests.Next) []phrase {
	wait := say("follows_wait", "span", exactly(n.Cooling))
	if n.Cooling == 0 {
		wait = say("follows_at_once")
	}
	if !m.RetainedUntil.IsZero() {
		wait = wait.followedBy(say("follows_retained", "time", m.RetainedUntil))
	}
	return []phrase{wait, afterwards(m, n)}
}

func afterwards(m overview.Matter, n requests.Next) phrase {
	switch {
	case m.Kind == ledger.RequestCharter:
		return say("follows_rules")
	case n.Trash == 0:
		return say("follows_final")
	}
	return say("follows_trash", "span", exactly(n.Trash))
}

// decide acts on a request that the page has shown, by its whole ID.
func (s *Server) decide(w http.ResponseWriter, r *http.Request, g guarded) {
	act, id, k := overview.Act(r.PostFormValue("act")), r.PostFormValue("request"), s.docketOf(g)
	all := slices.Concat(k.Value.Open, k.Value.Trash)
	at := slices.IndexFunc(all, func(m overview.Matter) bool { return m.ID == id })
	if at < 0 || !slices.ContainsFunc(cardOf(g.Name, all[at], k.Current).Choices, func(c choice) bool { return c.Act == act }) {
		s.act(w, r, taskKey{kind: kind("act", g.Vault)}, phrase{}, func(context.Context, *task) (concern, error) { return refusal(say("act_outdated")), nil })
		return
	}
	expectsAnother := r.PostFormValue("not_last") != ""
	s.act(w, r, taskKey{kind("act", g.Vault), string(act) + id}, say("act_working"), func(ctx context.Context, t *task) (concern, error) {
		defer g.docket.expire()
		if expectsAnother {
			now, err := g.Look(ctx)
			if err != nil {
				return concern{}, err
			}
			if slices.ContainsFunc(now.Open, func(m overview.Matter) bool { return m.ID == id && m.Next.Missing <= 1 }) {
				return refusal(say("approve_became_last")), nil
			}
		}
		done, err := g.Do(ctx, act, id)
		for _, text := range done.Warnings {
			t.warn("", text)
		}
		return actedOf(act, all[at], done), err
	})
}

func actedOf(act overview.Act, m overview.Matter, done overview.Acted) concern {
	c := concern{Tone: sound, Text: say("undo_done"), Next: say("undo_done_next")}
	switch act {
	case overview.Approve:
		c.Text, c.Next = say("approve_done"), phrase{}
		if next := whatFollows(m, done.Next); len(next) > 0 {
			c.Next = next[0]
		}
	case overview.Veto:
		c.Text, c.Next = say("veto_done"), say("veto_done_next")
	}
	c.Text = c.Text.followedBy(say("done_request_of", "time", m.Asked))
	switch {
	case act == overview.Veto && m.Overridable:
		c.Tone, c.Next = watch, say("veto_overridable")
	case len(done.Warnings) > 0:
		c.Tone, c.Next = watch, say("act_not_everywhere")
	}
	return c
}
