package web

import (
	"context"
	"strings"

	"holdfast/app/messages"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/node/admission"
)

// admissionRows says whose admission is missing, with a button where it is this operator's.
func (s *Server) admissionRows(v participantsView) (rows []concern) {
	for _, w := range v.Admissions.Waiting {
		if w.Lacking == 0 {
			continue
		}
		row := concern{Tone: still, Text: sayWaiting(w)}
		switch {
		case w.Server.Operator == v.Server.Operator:
			row.Next = say("admission_own", "fingerprint", w.Server.Fingerprint())
		case w.Awaits(v.Server.Operator):
			row.Buttons = []link{s.button("admit")}
		}
		rows = append(rows, row)
	}
	for _, r := range v.Admissions.Removals {
		if next := r.Next(); !next.IsZero() && !v.Admissions.HasDue(r.Key, ledger.StepExpel) {
			rows = append(rows, concern{Tone: still, Text: say("admission_removed", "name", r.Name), Next: sayPlan(remedy.Plan{next})})
		}
	}
	for _, step := range v.Admissions.Due {
		if step.IsHeld() {
			rows = append(rows, concern{Tone: still, Text: sayStep(step), Next: sayObstacle(step)})
		}
	}
	for _, op := range v.Admissions.Unseated {
		rows = append(rows, concern{Tone: still, Text: say("admission_unseated", "name", op.Name)})
	}
	return rows
}

func sayWaiting(w admission.Waiting) phrase {
	names := operatorNames(w.Missing)
	switch w.Purpose {
	case admission.ToChangeZone:
		return say("admission_zone", "name", w.Server.Name, "place", w.Server.Zone, "names", names)
	case admission.ToVote:
		return say("admission_vote", "name", w.Server.Name, "names", names)
	default:
		return say("admission_missing", "name", w.Server.Name, "n", w.Needed, "names", names)
	}
}

func operatorNames(list []admission.Operator) (names []string) {
	for _, op := range list {
		names = append(names, op.Name)
	}
	return names
}

// admitForm offers each server with its fingerprint, so that no other one is admitted than was shown.
func admitForm(o *order) form {
	if !o.hasNode() {
		return obstacle(say("no_node"))
	}
	known := o.network.peek().Value
	servers := input{Kind: inputOne, Name: "server", Label: say("admit_server")}
	for _, w := range known.Admissions.Waiting {
		if w.Awaits(known.Server.Operator) {
			fingerprint := w.Server.Fingerprint()
			servers.Options = append(servers.Options, option{
				Value: w.Server.Node.String() + " " + fingerprint, Label: say("as_is", "text", w.Server.Name),
				About: say("admit_fingerprint", "fingerprint", fingerprint, "place", w.Server.Zone),
			})
		}
	}
	if len(servers.Options) == 0 {
		return obstacle(say("admit_nobody"))
	}
	return form{Fields: []input{servers, ask(inputCheck, "compared", "admit_compared")}}
}

func admitServer(_ context.Context, o *order) (report, error) {
	defer o.network.expire()
	key, fingerprint, _ := strings.Cut(o.get("server"), " ")
	heard, err := o.run("network", "admit", "--dir="+o.cfg.NodeDir, "--fingerprint="+fingerprint, "--", key)
	done := decoded[messages.Admission](heard)
	if done == nil {
		return o.failed(heard, err)
	}
	if done.Needed == 0 {
		return succeed(say("admit_done", "name", done.Name), say("admit_done_next"))
	}
	var missing []string
	for _, p := range done.Missing {
		missing = append(missing, p.Name)
	}
	return succeed(say("admit_done", "name", done.Name), say("admission_missing", "name", done.Name, "n", done.Needed, "names", missing))
}

func unadmitForm(o *order) form {
	book, err := admission.Read(o.cfg.NodeDir)
	if err != nil || len(book.Admitted) == 0 {
		return obstacle(say("unadmit_nobody"))
	}
	servers := input{Kind: inputOne, Name: "server", Label: say("admit_server")}
	for _, a := range book.Admitted {
		servers.Options = append(servers.Options, option{
			Value: a.Operator.String(), Label: say("as_is", "text", a.Name), About: say("admit_fingerprint", "fingerprint", a.Fingerprint(), "place", a.Zone),
		})
	}
	return form{Fields: []input{servers}}
}

func unadmitServer(_ context.Context, o *order) (report, error) {
	defer o.network.expire()
	return o.runFor(concern{Text: say("unadmit_done"), Next: say("unadmit_done_next")}, "network", "admit", "--withdraw", "--dir="+o.cfg.NodeDir, "--", o.get("server"))
}
