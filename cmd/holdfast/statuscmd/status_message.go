package statuscmd

import (
	"time"

	"holdfast/app/messages"
	"holdfast/app/space"
	"holdfast/cmd/holdfast/announce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/health"
	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/ledger"
	"holdfast/p2p/denial"
	"holdfast/placement/margin"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/drillbook"
	"holdfast/vault/status"
)

// statusMessage is printed by status.
type statusMessage struct {
	Name  string `json:"name"` // of the vault on this machine
	Vault string `json:"vault"`
	proofFields
	margin.Report
	Concerns       []concern.Concern `json:"concerns"`             // all that needs a person, the most severe first, and the notes
	Answers        int               `json:"answers"`              // members that have answered
	Members        int               `json:"members"`              // of the vault
	Silent         []string          `json:"silent"`               // members that have not
	Refused        denial.List       `json:"refused,omitempty"`    // members that answer and refuse
	Unproved       []string          `json:"unproved"`             // members that claim entries which they do not provide
	ClockOffset    float64           `json:"clock_offset_seconds"` // between this machine and the members
	Devices        int               `json:"devices"`              // that the vault knows
	Guardians      int               `json:"guardians"`            // of the vault
	Threshold      int64             `json:"threshold"`
	GuardiansHeard []guardianHeard   `json:"guardians_heard"` // when each has last acted
	*guarding.Shares
	guarding.Told
	Requests   []deleting.CaseMessage `json:"requests"`            // that are open
	Sources    []sourceState          `json:"sources"`             // each set of backed-up paths
	Drills     []drillState           `json:"drills"`              // the last report of each kind of drill
	DrillAlarm bool                   `json:"drill_alarm"`         // a drill has failed or is overdue
	Jobs       []announce.JobMessage  `json:"jobs"`                // of this machine
	Ends       []cli.End              `json:"ends"`                // certificates, allowances and grants that have expired, or will soon
	WaysOn     []messages.Way         `json:"ways_on,omitempty"`   // what can be done if too few members vote
	Network    *networkDue            `json:"network,omitempty"`   // in a closed network
	Buckets    *bucketState           `json:"buckets,omitempty"`   // if the vault has some
	Databases  []databaseState        `json:"databases,omitempty"` // that have a log
	Offsite    []copyJSON             `json:"offsite,omitempty"`   // the copies, the best first
	Space      []space.DiskJSON       `json:"space,omitempty"`     // of this machine's store
	LongPast   *longPastState         `json:"long_past,omitempty"` // if it is on, and this device may read
	Kinds      datakind.Report        `json:"kinds"`               // what the verdict covers of each kind of data

	RecoverableFrom []string `json:"recoverable_from,omitempty"` // the off-site copies that have, or may have, data that the nodes have lost
}

func (statusMessage) MessageType() string { return "vault_status" }

func statusMessageOf(a *cli.App, s *vault.Session, v statusView, ways []messages.Way) statusMessage {
	ch, st, standing := s.Replica.Charter(), v.Status, v.Standing
	proof := proofFieldsOf(st, standing)
	proof.Room.roomState = roomStateOf(st.Capacity)
	return statusMessage{
		Name: s.Replica.Name(), Vault: s.Replica.Vault().String(), proofFields: proof, Report: v.Margin,
		Answers: standing.Answers, Members: standing.Members, Silent: standing.Down(), Refused: standing.Refused, Unproved: standing.Unproved, ClockOffset: standing.Clock.Seconds(),
		Devices: len(s.Replica.History.Devices()), Guardians: len(ch.Guardians), Threshold: ch.Threshold, Shares: guarding.SharesOf(ch, st),
		Told:           guarding.ToldOf(st.Told),
		GuardiansHeard: listOf(ch.Guardians, func(g ledger.Guardian) guardianHeard { return guardianHeard{g.Name, cli.TimeIfSet(heard(g, v.Cases))} }),
		Requests:       listOf(v.OpenCases(), func(k requests.Case) deleting.CaseMessage { return deleting.CaseMessageOf(k, ch) }),
		Sources:        listOf(v.Sources, func(src catalog.Source) sourceState { return sourceStateOf(src, st.Asked) }),
		Drills:         listOf(v.Drills.Entries, func(e drillbook.Entry) drillState { return drillStateOf(e, v.Drills.Now) }),
		DrillAlarm:     len(v.Drills.Alarms()) > 0, Jobs: listOf(v.Jobs, announce.JobMessageOf), Ends: cli.EndsOf(v.Ends, ch), WaysOn: ways, Network: networkDueOf(v.Facts),
		Buckets: bucketStateOf(st.Buckets), Kinds: st.Kinds(), Concerns: v.concernsFor(a), Space: space.JSON(v.space), Offsite: copiesJSON(v.Copies, v.Now),
		Databases: listOf(v.Databases, databaseStateOf), LongPast: longPastStateOf(v.LongPast), RecoverableFrom: recoverableFrom(st),
	}
}

// concernsFor returns the concerns with the flags that their commands need here; never nil.
func (v statusView) concernsFor(a *cli.App) []concern.Concern {
	return listOf(v.concerns, func(c concern.Concern) concern.Concern {
		return c.Each(a.Hints.Complete)
	})
}

type guardianHeard struct {
	Name string    `json:"name"`          // of the guardian
	Time *cli.Time `json:"time,omitzero"` // of the guardian's last approval or veto
}

type sourceState struct {
	Device     string    `json:"device"`               // its name
	Host       string    `json:"host"`                 // the name of the machine
	Paths      []string  `json:"paths"`                // that are backed up
	LastBackup cli.Time  `json:"last_backup,omitzero"` // the time of its newest snapshot
	SnapshotID string    `json:"snapshot_id"`
	Overdue    bool      `json:"overdue"`            // the next backup is late
	Every      float64   `json:"every,omitempty"`    // its usual interval, in seconds
	Due        *cli.Time `json:"due,omitzero"`       // when the next backup is expected
	Empty      bool      `json:"empty"`              // it held files earlier, and was empty at its last backup
	LastFull   *cli.Time `json:"last_full,omitzero"` // of its last snapshot that was not empty
}

func sourceStateOf(src catalog.Source, now time.Time) sourceState {
	s := sourceState{
		Device: src.Device, Host: src.Host, Paths: prose.ListOf(src.Paths), LastBackup: cli.Time(src.Last), SnapshotID: src.ID,
		Overdue: src.Overdue(now), Empty: src.Empty, LastFull: cli.TimeIfSet(src.Full),
	}
	if src.Every > 0 {
		s.Every, s.Due = src.Every.Seconds(), new(cli.Time(src.Due))
	}
	return s
}

type drillState struct {
	Device      string             `json:"device"`                     // the name of the device that ran it
	Key         string             `json:"key"`                        // of that device
	Result      ledger.DrillResult `json:"result"`                     // of the drill
	Failed      bool               `json:"failed"`                     // the result is a failure
	Overdue     bool               `json:"overdue"`                    // the next drill is late
	Time        cli.Time           `json:"time,omitzero"`              // of the drill
	Seconds     int64              `json:"seconds"`                    // that it took
	Entered     bool               `json:"entered"`                    // the report is in the ledger
	All         bool               `json:"all"`                        // it restores all files, not a sample
	Sample      int64              `json:"sample"`                     // number of files
	AllSources  bool               `json:"all_sources"`                // it chooses from all sources
	Scratch     bool               `json:"scratch"`                    // it writes the files to a folder
	Exec        bool               `json:"exec"`                       // a command checks that folder
	AsGuardians bool               `json:"as_guardians"`               // the key comes from guardians' shares
	Estimate    int64              `json:"estimate_seconds,omitempty"` // for a full restore
	Every       int64              `json:"every_seconds,omitempty"`    // if it is scheduled
	Due         *cli.Time          `json:"due,omitzero"`               // when the next drill is expected
}

func drillStateOf(e drillbook.Entry, now time.Time) drillState {
	d := drillState{
		Device: e.Device, Key: e.By.String(), Result: e.Result, Failed: e.Result.Failed(), Overdue: e.Overdue(now),
		Time: cli.Time(ledger.Time(e.Time)), Seconds: e.Took, Entered: e.Entered, All: e.Kind.Sample == 0, Sample: e.Kind.Sample,
		AllSources: e.Kind.Scope == 0, Scratch: e.Kind.Scratch, Exec: e.Kind.Command, AsGuardians: e.Kind.Guardians, Estimate: max(e.Estimate, 0),
	}
	if e.Every > 0 {
		d.Every, d.Due = e.Every, new(cli.Time(ledger.Time(e.Due)))
	}
	return d
}

// roomState is only in the output of status, and only if enough nodes are up for a backup.
type roomState struct {
	Bytes     int64    `json:"bytes"`        // that this device can add with full redundancy; after compression, before redundancy
	LimitedBy []string `json:"limited_by"`   // the operators at which more space would help
	Quota     bool     `json:"device_quota"` // this device's quota is the limit there
	Low       bool     `json:"low"`          // no more than a tenth is left, or less than the last backup took where nodes keep room for others
}

func roomStateOf(c status.Capacity) *roomState {
	if !c.Known {
		return nil
	}
	return &roomState{Bytes: c.Bytes, LimitedBy: prose.ListOf(c.LimitedBy), Quota: c.Quota, Low: c.Low()}
}

// networkDue is what a closed network asks of the charter.
type networkDue struct {
	Urgent bool           `json:"urgent"` // it is worth fetching the kit for vault change --follow-network
	Due    []messages.Due `json:"due"`    // without what the owner has declined
}

// networkDueOf returns nil in an open network.
func networkDueOf(f health.Facts) *networkDue {
	if !f.Closed {
		return nil
	}
	return &networkDue{Urgent: f.Urgent(), Due: listOf(f.Due, cli.DueOf)}
}
