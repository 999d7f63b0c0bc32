package networkcmd

import (
	"context"

	"holdfast/app/messages"
	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/node/admission"
	"holdfast/node/backupwatch"
)

// This file holds how the commands say whose admission is missing.

func admitLine(w admission.Waiting) remedy.Command { return remedy.Command{"network", "admit", w.Ref} }

// admissionFindings is the part of the verdict about who comes and goes. A newcomer that some
// operators do not want is no fault, and a removed one that stays alarms the vaults' owners. So none of it needs a person.
func admissionFindings(o admission.Overview, self ident.PublicKey) (found []backupwatch.Finding) {
	for _, w := range o.Waiting {
		if !o.HasDue(w.Server.Operator, ledger.StepAdmit, ledger.StepMove) {
			found = append(found, backupwatch.Finding{Text: w.Text(), Next: nextForAdmission(w, self)})
		}
	}
	for _, r := range o.Removals {
		if !o.HasDue(r.Key, ledger.StepExpel) {
			found = append(found, backupwatch.Finding{Text: r.Text(), Next: r.Next()})
		}
	}
	for _, s := range o.Due {
		found = append(found, backupwatch.Finding{Text: s.Text(), Next: s.Next()})
	}
	for _, op := range o.Unseated {
		found = append(found, backupwatch.Finding{
			Text: op.Name + " has lost its votes in the vaults, and does not answer",
			Next: remedy.Stepf("if %s is gone for good, each operator runs: %v", op.Name, remedy.Command{"network", "remove", op.Key.Short()}),
		})
	}
	return found
}

// nextForAdmission returns what an operator can do for a server that waits; empty if nothing.
func nextForAdmission(w admission.Waiting, self ident.PublicKey) remedy.Remedy {
	switch {
	case w.Lacking == 0:
		return remedy.Remedy{}
	case w.Purpose == admission.ToVote:
		return howToAdmit(w, self).After("only if the server that votes now is to go, ")
	}
	return howToAdmit(w, self)
}

func howToAdmit(w admission.Waiting, self ident.PublicKey) remedy.Remedy {
	switch {
	case w.Server.Operator == self:
		return remedy.Stepf("read your server's fingerprint %s to them; each then runs: %v", w.Server.Fingerprint(), admitLine(w))
	case w.Awaits(self):
		return remedy.Stepf("ask %s for its server's fingerprint, and run: %v", w.Server.Name, admitLine(w))
	}
	return remedy.Stepf("each of those that are missing runs: %v", admitLine(w))
}

// printOwnServer shows what another operator compares before it admits this machine's server.
func printOwnServer(a *cli.App, v site.View) {
	w, _ := v.Admissions.Of(v.Self)
	isInNextStep := w.Lacking > 0 && w.Server.Same(v.Server)
	if v.Admissions.Following && v.Server.Valid() && !isInNextStep {
		a.Printf("\nyour server has the fingerprint %s\n", v.Server.Fingerprint())
	}
}

// sayWhoAdmits tells an inviter what a new operator needs besides the invitation.
func sayWhoAdmits(ctx context.Context, a *cli.App, s site.Site, name string) {
	o, _ := s.Admissions(ctx) // the invitation stands, and network status says it later
	if o.Following {
		a.Say("the vaults use it once it has joined, and %d of %s have run: %v", o.Quorum, admission.Names(o.Deciders), remedy.Command{"network", "admit", name})
	}
}

// sayAwaited tells a new operator whose admission it needs.
func sayAwaited(ctx context.Context, a *cli.App, s site.Site, self ident.PublicKey) {
	o, _ := s.Admissions(ctx) // it has joined, and network status says it later
	if w, waits := o.Of(self); waits && w.Lacking > 0 {
		a.Say("%s; %v", w.Text(), nextForAdmission(w, self))
	}
}

func serverJSON(s ledger.Server) messages.Server {
	return messages.Server{Name: s.Name, Operator: s.Operator.String(), Node: s.Node.String(), Fingerprint: s.Fingerprint()}
}

func operatorsJSON(list []admission.Operator) []messages.Participant {
	all := make([]messages.Participant, len(list))
	for i, op := range list {
		all[i] = messages.Participant{Name: op.Name, Fingerprint: op.Key.Short()}
	}
	return all
}

type waitingJSON struct {
	messages.Server
	AdmittedBy []messages.Participant `json:"admitted_by"`       // operators
	Vaults     int                    `json:"vaults"`            // that follow their operators, and do not use it yet
	Needed     int                    `json:"admissions_needed"` // for the vault that lacks most
	Missing    []messages.Participant `json:"missing"`           // members of those vaults that have not admitted it, or do not answer
}

func waitingListJSON(o admission.Overview) (all []waitingJSON) {
	for _, w := range o.Waiting {
		all = append(all, waitingJSON{serverJSON(w.Server), operatorsJSON(w.AdmittedBy), w.Vaults, w.Needed, operatorsJSON(w.Missing)})
	}
	return all
}
