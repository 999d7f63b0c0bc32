package health

import (
	"time"

	"holdfast/health/situation"
	"holdfast/internal/concern"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/due"
	"holdfast/p2p/poll"
	"holdfast/placement/holdings"
	"holdfast/placement/margin"
	"holdfast/recovery/keptkit"
	"holdfast/recovery/resume"
	"holdfast/snapshot/loss"
	"holdfast/store/seats"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/catalog"
	"holdfast/vault/charters"
	"holdfast/vault/deletion/longpast"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/drillbook"
	"holdfast/vault/follow"
	"holdfast/vault/holders"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
	"holdfast/vault/news"
	"holdfast/vault/status"
)

// Facts are what is known of a vault at one moment.
type Facts struct {
	Name     string // on this machine, or else the beginning of its ID
	Vault    ident.CID
	Charter  ledger.Charter
	Standing poll.Standing
	Store    situation.Store // has folders if this machine's store has seats in the vault
	Now      time.Time       // by the members' clocks, where they were asked

	WatchFlags []string // with which holdfast watch reaches the vault

	Cases  []requests.Case
	Events []news.News // all that has happened
	Unread []news.News // of those, what is not acknowledged on this machine; nil if they could not be listed
	Drills drillbook.Standing
	Ends   []holders.End
	Margin margin.Report // without a level if it is unknown

	// Visitor says that the facts were found without a device, which the next group of fields needs.
	Visitor    bool
	Status     status.Status
	Sources    []catalog.Source
	Evidence   []status.Accusation
	Closed     bool          // the vault is in a closed network
	Due        []follow.Item // what that network asks of the charter, the most urgent first
	Steps      []due.Step    // what the members of a following vault have to change
	Growth     follow.Growth
	Readiness  charters.Readiness
	Handover   Handover
	Moves      Moves
	Behind     []Behind
	KitHere    bool
	Unsaved    []string // files that backups leave out for the words, although they have other text
	Entrances  keptkit.Entrances
	NotOnPaper []string                 // the disks and copies that the kit lacks
	Gateways   []bucketview.DeviceSpace // only Gather finds them
	Copies     []holdings.Copy          // off-site, the best first
	LongPast   longpast.Cover
	Databases  []Database // only Gather finds them

	Disks      []seats.Gauge // of this machine's store
	Jobs       []jobs.State  // of this machine
	CatchingUp []string      // the jobs that are late, and may still make up for that
	NotResumed []resume.Pending
	Idle       []resume.Idle

	Reported []concern.Concern // by other packages; see sources.go
	Asked    []concern.Kind    // the kinds for which Reported is complete

	Unchecked map[Part]error // why a part may be incomplete

	own     local.Recorded
	emptied []catalog.Snapshot // whose emptied paths are open losses
	news    []loss.News        // only routes get it

	isLogInDoubt bool // Databases may lack the newest seconds
}

// Part is a part of the facts that can fail on its own.
type Part string

// The parts.
const (
	PartRequests Part = "requests"
	PartData     Part = "data" // Status, and the fields that follow from it
	PartSources  Part = "sources"
	PartDrills   Part = "drills"
	PartTrash    Part = "trash"   // only the page lists it
	PartReports  Part = "reports" // see sources.go

	PartDatabases Part = "databases"
)

// Parts lists the parts, the most important first.
func Parts() []Part {
	return []Part{PartRequests, PartData, PartSources, PartDrills, PartTrash, PartReports, PartDatabases}
}

// Note records why a part may be incomplete, unless that is nil. The first reason stays.
func (f *Facts) Note(p Part, why error) {
	if why == nil || f.Unchecked[p] != nil {
		return
	}
	if f.Unchecked == nil {
		f.Unchecked = map[Part]error{}
	}
	f.Unchecked[p] = why
}

// hasData reports whether the holders were asked.
func (f Facts) hasData() bool { return !f.Visitor && f.Unchecked[PartData] == nil }

// Verdict says whether the stored data is safe. It is unknown if the holders were not asked.
func (f Facts) Verdict() status.Verdict {
	if !f.hasData() {
		return status.VerdictUnknown
	}
	return f.Status.Findings(f.Standing).Verdict()
}
