package web

import (
	"context"
	"strings"

	"holdfast/app/messages"
	"holdfast/app/setup"
	"holdfast/internal/prose"
	"holdfast/store/seats"
	"holdfast/web/overview"
)

// moveSwitches are the flags of vault move that are boxes to tick.
func moveSwitches() []string {
	return []string{"no-guardians", "allow-few-operators", "switch-anyway", "leave-history"}
}

func moveForm(o *order) form {
	return factsForm(o, func(f overview.Facts) (moving form) {
		people := ask(inputMany, "guardian", "move_guardians").optional()
		if len(o.newcomers(f)) > 0 {
			for _, name := range o.verified() {
				people.Options = append(people.Options, option{Value: name, Label: say("as_is", "text", name)})
			}
			moving.Fields = append(moving.Fields, people)
		}
		for _, name := range moveSwitches() {
			label := say("move_" + strings.ReplaceAll(name, "-", "_"))
			isNeeded := name == "allow-few-operators" && f.HasStopped && f.Voters.Able < setup.EnoughOperators
			moving.Fields = append(moving.Fields, input{Kind: inputCheck, Name: name, Label: label, Optional: true, Folded: !isNeeded})
		}
		moving.Fields = append(moving.Fields, ask(inputLines, "leave", "move_leave").optional().folded(), ask(inputLines, "skip", "move_skip").optional().folded())
		return moving
	})
}

func moveArgs(o *order) []string {
	args := []string{"vault", "move", "--yes", "--config=" + o.cfg.JobsFile, "--language=" + o.Language}
	for _, name := range o.Values["guardian"] {
		args = append(args, "--guardian="+listItem(name))
	}
	for _, name := range moveSwitches() {
		if o.get(name) != "" {
			args = append(args, "--"+name)
		}
	}
	for _, item := range linesOf(o.get("leave")) {
		args = append(args, "--leave="+item)
	}
	for _, item := range linesOf(o.get("skip")) {
		args = append(args, "--skip="+item)
	}
	return args
}

// noRoomReport lists what would stay behind.
func noRoomReport(m *messages.MoveRoom) report {
	next := say("move_no_room_next", "names", m.LimitedBy, "size", prose.FormatSize(m.Offer))
	r := report{concern: concern{Tone: bad, Text: say("move_no_room"), Next: next}}
	for _, s := range m.Snapshots {
		r.Points = append(r.Points, say("move_stays", "id", short(s.ID), "time", s.Time))
		if s.StrictUntil != nil {
			r.Points = append(r.Points, say("move_hold", "id", short(s.ID), "time", *s.StrictUntil))
		} else if s.HeldUntil != nil {
			r.Points = append(r.Points, say("move_stays_held", "id", short(s.ID), "time", *s.HeldUntil))
		}
	}
	for _, s := range m.States {
		r.Points = append(r.Points, say("move_stays", "id", short(s.ID), "time", s.Time), say("move_stays_held", "id", short(s.ID), "time", s.Until))
	}
	for _, name := range m.Buckets {
		r.Points = append(r.Points, say("move_stays_bucket", "bucket", name))
	}
	for _, l := range m.Locks {
		r.Points = append(r.Points, say("move_locks", "bucket", l.Bucket, "count", int(l.Versions)))
	}
	return r
}

// previewMove shows what is carried, and to whom. Its Body holds the command that does exactly that.
func previewMove(_ context.Context, o *order) (report, error) {
	args, r := moveArgs(o), report{concern: concern{Tone: watch, Text: say("move_effect"), Next: say("move_effect_next")}}
	heard, err := o.run(append(args, "--dry-run")...)
	if end := decoded[messages.MoveEnd](heard); end != nil && end.Switched {
		args, r.Points = append(args, "--again"), []phrase{say("move_again")}
		heard, err = o.run(append(args, "--dry-run")...)
	}
	if err != nil {
		return o.failed(heard, err)
	}
	if plan := decoded[messages.MovePlan](heard); plan != nil {
		r.Points = append(r.Points, movePoints(plan)...)
	}
	v := decoded[messages.MoveVault](heard)
	if v == nil {
		r.Points, r.Body = append(r.Points, say("move_goes_on")), args
		return r, nil
	}
	var operators, guardians []string
	onOwnDisks := o.isAlone(o.Vault)
	for _, op := range v.Operators {
		if op.Chosen {
			onOwnDisks = onOwnDisks && seats.IsName(op.Name)
			args, operators = append(args, "--operator="+op.Key), append(operators, op.Name+" ("+op.Fingerprint+")")
		}
	}
	for _, g := range v.Guardians {
		guardians = append(guardians, g.Name)
	}
	guarded := say("move_guarded", "names", guardians, "need", v.Threshold)
	if len(guardians) == 0 {
		guarded = say("unguarded")
	}
	place := say("move_operators", "names", operators)
	if onOwnDisks {
		place = say("move_own_disks")
	}
	r.Points, r.Body = append(r.Points, place, guarded), args
	for _, t := range v.Times {
		r.Points = append(r.Points, say("move_time", "meaning", purposeOf(t), "days", daysOf(t.Seconds)))
	}
	if onOwnDisks && len(guardians) == 0 {
		r.Points = append(r.Points, say("times_skipped"))
	}
	return r, nil
}

func movePoints(p *messages.MovePlan) []phrase {
	all := []phrase{say("move_carries", "snapshots", p.Snapshots, "buckets", len(p.Buckets))}
	for _, h := range p.StrictHolds {
		if !h.Left {
			all = append(all, say("move_hold", "id", short(h.ID), "time", h.Until))
		}
	}
	for _, l := range p.Locks {
		all = append(all, say("move_locks", "bucket", l.Bucket, "count", int(l.Versions)))
	}
	for _, s := range p.States {
		if !s.Left {
			all = append(all, say("move_state", "id", short(s.ID), "time", s.Time))
		}
	}
	if len(p.Doubts) > 0 {
		all = append(all, say("move_doubt"))
	}
	return all
}

// todoView is the Body of a result with the template "todo".
type todoView struct {
	Kit  []string // the files with the words
	Todo []messages.Todo
}

func moveVault(_ context.Context, o *order) (report, error) {
	args, _ := o.Previewed.Body.([]string)
	if !o.know(o.Vault).Facts.Voters.Accept() { // the lines name the new kit before jobs write to its vault
		o.task.unfold()
	}
	heard, err := o.run(args...)
	end, room := decoded[messages.MoveEnd](heard), decoded[messages.MoveRoom](heard)
	switch {
	case end == nil && room != nil && heard.exitName() == "E_FULL":
		return noRoomReport(room), nil
	case end == nil:
		return o.failed(heard, err)
	case !end.Switched:
		o.task.unfold()
		return report{concern: concern{Tone: bad, Text: say("move_unproven"), Next: say("move_unproven_next")}}, nil
	}
	o.forgetVault(o.Vault)
	r := report{concern: concern{Tone: sound, Text: say("move_done"), Next: say("move_done_next", "name", end.OldName)}}
	if r.Body = (todoView{setup.LastKit(o.cfg.Home).Files(), end.Todo}); err != nil {
		r.Tone = watch
	}
	return r, nil
}
