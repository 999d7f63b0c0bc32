package overview

import (
	"time"

	"holdfast/app/messages"
	"holdfast/app/space"
	"holdfast/health"
	"holdfast/health/situation"
	"holdfast/internal/concern"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/placement/holdings"
	"holdfast/placement/margin"
	"holdfast/recovery/resume"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/follow"
	"holdfast/vault/replica"
	"holdfast/vault/status"
	"holdfast/vault/visit"
)

// Facts are a vault at one moment. All names, paths and reasons in them are foreign text.
type Facts struct {
	At     time.Time // when the holders answered, on this machine's clock
	Rights ledger.Rights

	Verdict    status.Verdict
	IsLost     bool // see health.Facts.IsLost
	HasStopped bool // see health.Facts.HasStopped
	IsRefusing bool // no backup is possible now, for any cause
	Next       status.Step
	Plan       remedy.Plan     // of the verdict, as status words it
	Store      situation.Store `json:"-"` // the page looks at the folders whenever it words a step
	Voters     replica.Voters
	Withstands int           // further operators that may be lost
	Margin     margin.Report // without a level if the page has no line for it
	Operators  []Operator
	Places     *status.Places // nil without a store
	OnlyHere   status.OnlyHere
	Space      []space.Disk    // of this machine's store
	Room       status.Capacity // zero for a store of one's own
	Handover   health.Handover
	Copies     []holdings.Copy // off-site

	OldVaults []string // that have history which this one lacks, by the names under which they can be read

	Snapshots int
	Stored    int64 // bytes, before redundancy
	Sources   []Source
	Growth    []Point
	Drills    []Drill  // those with an alarm first
	Buckets   *Buckets // nil if the vault has none
	Databases []health.Database

	News      News
	Requests  []Request // those that need attention first, then the newest
	Trash     []Snapshot
	Holds     []Snapshot
	Devices   []Device
	Guardians []Guardian
	Served    []string // the keys of all guardians that the vault has ever had
	Threshold int
	Unguarded bool // it has guardians, who do not approve new operators
	Terms     ledger.Terms

	// Concerns are all that need a person, in English. The fields below name those that they are about.
	Concerns        []Concern
	Ending, Leaving []string // operators and devices whose certificate, allowance or grant ends; operators that leave
	Evicting        []string // operators that have given notice of evicting the vault, or have evicted it
	Due             []Due    // what a closed network asks of the charter
	Losses          []SuddenLoss
	Relayed, Relays []string      // operators that depend on relays, and those of the relays
	Entrance        string        // the operator of the only open node, if it has no host name
	NotOnPaper      []string      // disks and copies that the printed kit lacks
	Idle            []resume.Idle // jobs that ran by themselves on a lost machine
	ExplainedJobs   []string      // whose failure a sudden loss stands for
	LostVotes       int           // members that have lost their votes
	LacksQuorum     bool          // for a change
	Unseen          []health.Part // what could not be checked, and so may hide an alarm

	Warnings []messages.Warning // of the library
}

// Concern is one thing that needs a person.
type Concern = concern.Concern

// ConcernKind says what sort of thing that is.
type ConcernKind = concern.Kind

// Due is one thing that has happened to an operator.
type Due struct {
	Kind follow.Kind
	Name string
}

// Buckets is the state of a vault's buckets.
type Buckets struct {
	Writer      string
	Committed   time.Time
	Checked     bool // the nodes were asked for later writes
	Running     bool
	Uncommitted int64 // bytes
	Alarm       bucketview.Alarm
}

// Operator sums up the holders of one operator, or of one disk of a store.
type Operator struct {
	Key, Name       string
	Shards, Missing int64
	Silent, Doubted bool     // one of its nodes is
	Refuses         bool     // a node counts as silent although it answers
	Absent          []string // the folders of a disk that do not work, if others on it do
}

// Source is something that is backed up again and again.
type Source struct {
	Device, Host   string   // the host is empty on a device that may not read
	Paths          []string // the first few, to be shown
	AllPaths       []string
	Last           time.Time
	Overdue, Empty bool
	Days           map[string]Day // by local date, as time.DateOnly; the last CalendarDays
}

// CalendarDays is how far back Source.Days goes.
const CalendarDays = 26 * 7

// Day counts the snapshots of a source on one day.
type Day struct{ Whole, Lacking int }

// Point is the size of the newest backups of all sources at the end of a day.
type Point struct {
	Day   time.Time
	Bytes int64
}

// Drill is the last run of one kind of drill on one device.
type Drill struct {
	Key      string // of its concern
	Device   string
	Result   ledger.DrillResult
	Time     time.Time
	Estimate time.Duration // for a full restore; zero if unknown
	Overdue  bool
}

// Request is a request, and the times of its way to erasure. A time that is not known is zero.
type Request struct {
	ID, Reason        string
	By                string // a device's name; empty for the owner
	Kind              ledger.RequestKind
	State             ledger.CaseState
	Attention         bool
	OwnerVetoes       bool // the kit can stop it, and not only a guardian
	Snapshots         int
	Approvals, Vetoes []string
	Changes           []visit.Change // of an open request for a charter
	Facts             *visit.Facts   `json:"-"` // of an open request to delete; nil in facts that were recalled

	Asked, Cooled, Deleted, UndoUntil time.Time
	InTrash                           bool // it can, or may, still be undone
}

// Snapshot is one that is held or in the trash.
type Snapshot struct {
	ID, Host    string
	Paths       []string
	Time, Until time.Time
	Strict      bool // of a hold
}

// Device is an enrolled machine.
type Device struct {
	Name, Key     string
	Rights        ledger.Rights
	Last          time.Time
	Revoked, This bool
}

// Guardian is a guardian of the charter in force.
type Guardian struct {
	Name      string
	Confirmed time.Time // when the share was last tested; zero if no member shows that
	ToldBy    []string  // operators that would write to her about a request
}
