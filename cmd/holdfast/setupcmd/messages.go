package setupcmd

import (
	"time"

	"holdfast/app/messages"
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/internal/prose"
)

// stepMessage is printed by setup at the end of each step; for job, schedule and backup once for each job.
type stepMessage struct {
	Step    string          `json:"step"`  // store, vault, kit, guardians, node, old_machine, resume, rights, notify, job, dump, gateway, log, schedule, backup or drill
	State   state           `json:"state"` // done, present (nothing was to do), skipped or failed
	Message string          `json:"message"`
	Todo    []messages.Todo `json:"todo,omitempty"` // of the step kit: what should not wait for the first backup
}

func (stepMessage) MessageType() string { return "setup_step" }

func (s *installer) planMessage() messages.SetupPlan {
	m := messages.SetupPlan{
		DryRun: s.session.timers.Dry, Start: s.plan.Start, Name: s.plan.Name, Paths: s.plan.Sources.Paths, Exclude: prose.ListOf(s.plan.Sources.Exclude),
		Config: s.plan.Draft.File, Jobs: prose.ListOf(s.plan.JobNames), Scheduler: string(s.session.timers.Scheduler),
		Notifies: s.plan.Tell.HasRoute() || s.plan.Draft.Notify.Config().HasRoute() || s.plan.JobsNotify(), Questions: s.session.openQuestions(),
	}
	if s.plan.NeedsJob() {
		j := s.plan.NewJob()
		m.NewJob, m.Schedule = j.Name, j.Schedule
	}
	for _, server := range s.plan.Servers {
		m.Servers = append(m.Servers, messages.DatabaseServer{Product: server.Product, Folder: server.Dir, Command: prose.ListOf(server.Command), Log: s.logJSON(server)})
	}
	for _, d := range s.plan.Old {
		m.OldMachines = append(m.OldMachines, messages.OldMachine{Name: d.Grant.Name, Key: d.Grant.Device.String(), LastUsed: cli.TimeIfSet(d.Last)})
	}
	if s.plan.Start == setup.StartNew {
		m.NewVault = s.session.vaultJSON()
	}
	m.Store = s.session.storeJSON()
	if s.plan.Own.New {
		m.Promise = s.session.Sprintf("%v", thisstore.PromiseOf(s.plan.Own.Layout))
	}
	return m
}

func (s *session) vaultJSON() *messages.NewVault {
	margins, relay := s.plan.Offer.Margins(s.plan.Chosen)
	v := &messages.NewVault{
		Network: s.plan.Offer.Network, Closed: s.plan.Offer.Closed, Enough: s.plan.OnStore() || s.plan.CheckEnough() == nil, Warning: s.patronText(),
		MayBeLost: margins.Lost, MayBeDown: margins.Down, OnlyRelay: relay.Name, Replaceable: margins.Replaceable, LongPast: s.longPast(),
		Operators: []messages.Operator{}, Guardians: []messages.Guardian{}, Threshold: s.plan.Needed(), Unguarded: s.unguardedTexts(), Kit: s.plan.KitFile,
	}
	follow, _ := s.plan.Follow() // the creation reports what cannot follow
	v.AbsentAfter = follow.AbsentAfter
	for _, op := range s.plan.Offer.Operators {
		o := messages.Operator{
			Name: op.Name, Key: op.Key.String(), Fingerprint: op.Key.Short(), Founder: s.plan.Offer.Closed && len(op.Inviters) == 0,
			Own: op.Own, Chosen: s.plan.IsChosen(op), Obstacle: string(op.Obstacle), Why: whyNot(op.Obstacle),
		}
		if len(op.Inviters) > 0 {
			o.InvitedBy = op.Inviters[0].Label
		}
		v.Operators = append(v.Operators, o)
	}
	for i, t := range waitingTimes {
		one := messages.WaitingTime{Flag: t.flag, Value: s.plan.Times[i], Seconds: int64(s.plan.Span(i) / time.Second), Meaning: t.meaning}
		if !s.allowsShortTimes() {
			one.LeastSeconds = int64(t.within.Least / time.Second)
		}
		v.Times = append(v.Times, one)
	}
	for _, p := range s.plan.People {
		v.Guardians = append(v.Guardians, messages.Guardian{Name: p.Name, Key: p.Key.String()})
	}
	return v
}
