package setupcmd

import (
	"time"

	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/internal/prose"
	"holdfast/vault/deletion/longpast"
)

// planMessage is printed by setup before it makes anything, also with --dry-run. It has all that the questions show.
type planMessage struct {
	DryRun    bool        `json:"dry_run"`
	Start     setup.Start `json:"start"` // new, unfinished, kit (by --phrase-file) or existing
	Name      string      `json:"name"`  // of the vault
	Paths     []string    `json:"paths"`
	Exclude   []string    `json:"exclude"` // holdfast's own folders and keys in the paths
	Config    string      `json:"config"`
	Jobs      []string    `json:"jobs"`               // that back up some of the paths already
	NewJob    string      `json:"new_job,omitempty"`  // for the other paths
	Schedule  string      `json:"schedule,omitempty"` // of the new job
	Scheduler string      `json:"scheduler,omitempty"`
	Notifies  bool        `json:"notifies"`  // the file or the flags name a route
	Questions []question  `json:"questions"` // that no flag has answered; --yes takes their defaults
	NewVault  *vaultJSON  `json:"new_vault,omitempty"`

	Store   []storeFolderJSON `json:"store,omitempty"`   // the folders of this machine's own store; new_vault then has no operators
	Promise string            `json:"promise,omitempty"` // what a new store survives, in words

	Servers     []serverJSON  `json:"servers,omitempty"`      // that run in the paths; each gets a job for its dump
	OldMachines []machineJSON `json:"old_machines,omitempty"` // with --dry-run after a recovery: those that this one may have replaced
}

type serverJSON struct {
	Product string   `json:"product"` // PostgreSQL or MySQL
	Folder  string   `json:"folder"`
	Command []string `json:"command"` // empty if setup knows none
}

type machineJSON struct {
	Name     string    `json:"name"`
	Key      string    `json:"key"`
	LastUsed *cli.Time `json:"last_used,omitempty"`
}

func (planMessage) MessageType() string { return "setup_plan" }

type vaultJSON struct {
	Network     string         `json:"network"`
	Closed      bool           `json:"closed"`
	Operators   []operatorJSON `json:"operators"`
	Enough      bool           `json:"enough"`               // if not, the command fails after this message
	Warning     string         `json:"warning,omitempty"`    // that one participant stands behind most of the chosen
	MayBeLost   int            `json:"may_be_lost"`          // operators, and all snapshots can be restored
	MayBeDown   int            `json:"may_be_down"`          // operators, and backups go on; relays are counted
	OnlyRelay   string         `json:"only_relay,omitempty"` // an operator whose failure puts others out of reach
	Replaceable int            `json:"replaceable"`          // operators in the vault's life, without guardians
	Times       []timeJSON     `json:"times"`
	LongPast    longpast.Rule  `json:"long_past"`
	Guardians   []guardianJSON `json:"guardians"`
	Threshold   int            `json:"threshold"`
	Unguarded   []string       `json:"without_guardians"` // what such a vault cannot do
	Kit         string         `json:"kit"`
}

type operatorJSON struct {
	Name        string `json:"name"`
	Key         string `json:"key"`
	Fingerprint string `json:"fingerprint"`
	InvitedBy   string `json:"invited_by,omitempty"` // a name, with the fingerprint if it is not unique
	Founder     bool   `json:"founder"`
	Own         bool   `json:"own"`
	Chosen      bool   `json:"chosen"`
	Obstacle    string `json:"obstacle,omitempty"` // why it cannot be chosen, such as not_found or no_space
	Why         string `json:"why,omitempty"`      // the same in words
}

type timeJSON struct {
	Flag    string `json:"flag"` // without dashes in front
	Value   string `json:"value"`
	Seconds int64  `json:"seconds"`
	Meaning string `json:"meaning"`
}

type guardianJSON struct {
	Name string `json:"name"`
	Key  string `json:"key"`
}

// stepMessage is printed by setup at the end of each step; for job, schedule and backup once for each job.
type stepMessage struct {
	Step    string     `json:"step"`  // store, vault, kit, guardians, node, old_machine, resume, notify, job, dump, schedule, backup or drill
	State   state      `json:"state"` // done, present (nothing was to do), skipped or failed
	Message string     `json:"message"`
	Todo    []todoJSON `json:"todo,omitempty"` // of the step kit: what should not wait for the first backup
}

func (stepMessage) MessageType() string { return "setup_step" }

// endMessage is printed by setup at its end if the vault exists, also before an error and after an interruption.
type endMessage struct {
	Name     string     `json:"name"`
	Vault    string     `json:"vault"`
	Complete bool       `json:"complete"` // no step has failed; todo names what is not resumed
	Saved    bool       `json:"saved"`    // every job has a snapshot
	Config   string     `json:"config"`
	Jobs     []string   `json:"jobs"`
	Todo     []todoJSON `json:"todo"` // what the owner still has to do
}

func (endMessage) MessageType() string { return "setup" }

type todoJSON struct {
	Kind    string   `json:"kind"` // print_kit, delete_kit, hand_out_cards, tell_guardians, add_operators, guard, revoke, old_node, start_node, renew, not_resumed, sudden_loss, no_job, review, new_key, dump, notify, test_notify, run_job, run_drill, start_scheduler, repair_at_login, or fix_ and a step
	Message string   `json:"message"`
	Items   []string `json:"items"` // files, or a command
}

func (s *installer) planMessage() planMessage {
	m := planMessage{
		DryRun: s.session.timers.Dry, Start: s.plan.Start, Name: s.plan.Name, Paths: s.plan.Sources.Paths, Exclude: prose.ListOf(s.plan.Sources.Exclude),
		Config: s.plan.Draft.File, Jobs: prose.ListOf(s.plan.JobNames), Scheduler: string(s.session.timers.Scheduler),
		Notifies: s.plan.Tell.HasRoute() || s.plan.Draft.Notify.Config().HasRoute() || s.plan.JobsNotify(), Questions: s.session.openQuestions(),
	}
	if s.plan.NeedsJob() {
		j := s.plan.NewJob()
		m.NewJob, m.Schedule = j.Name, j.Schedule
	}
	for _, server := range s.plan.Servers {
		m.Servers = append(m.Servers, serverJSON{server.Product, server.Dir, prose.ListOf(server.Command)})
	}
	for _, d := range s.plan.Old {
		m.OldMachines = append(m.OldMachines, machineJSON{d.Grant.Name, d.Grant.Device.String(), cli.TimeIfSet(d.Last)})
	}
	if s.plan.Start == setup.StartNew {
		m.NewVault = s.session.vaultJSON()
	}
	m.Store = s.session.storeJSON()
	if s.plan.Own.New {
		m.Promise = thisstore.PromiseOf(s.plan.Own.Layout, nil)
	}
	return m
}

func (s *session) vaultJSON() *vaultJSON {
	margins, relay := s.plan.Offer.Margins(s.plan.Chosen)
	v := &vaultJSON{
		Network: s.plan.Offer.Network, Closed: s.plan.Offer.Closed, Enough: s.plan.OnStore() || s.plan.CheckEnough() == nil, Warning: s.patronText(),
		MayBeLost: margins.Lost, MayBeDown: margins.Down, OnlyRelay: relay.Name, Replaceable: margins.Replaceable, LongPast: s.longPast(),
		Operators: []operatorJSON{}, Guardians: []guardianJSON{}, Threshold: s.plan.Needed(), Unguarded: s.unguardedTexts(), Kit: s.plan.KitFile,
	}
	for _, op := range s.plan.Offer.Operators {
		o := operatorJSON{
			Name: op.Name, Key: op.Key.String(), Fingerprint: op.Key.Short(), Founder: s.plan.Offer.Closed && len(op.Inviters) == 0,
			Own: op.Own, Chosen: s.plan.IsChosen(op), Obstacle: string(op.Obstacle), Why: whyNot(op.Obstacle),
		}
		if len(op.Inviters) > 0 {
			o.InvitedBy = op.Inviters[0].Label
		}
		v.Operators = append(v.Operators, o)
	}
	for i, t := range waitingTimes {
		v.Times = append(v.Times, timeJSON{t.flag, s.plan.Times[i], int64(s.plan.Span(i) / time.Second), t.meaning})
	}
	for _, p := range s.plan.People {
		v.Guardians = append(v.Guardians, guardianJSON{p.Name, p.Key.String()})
	}
	return v
}
