package setup

import (
	"time"

	"holdfast/app/backup/servers"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/ownstore"
	"holdfast/recovery/paper"
	"holdfast/store/seats"
	"holdfast/vault/guardian"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
	"holdfast/vault/replica/history"
)

// Start says how the machine comes to its vault.
type Start string

// The ways to a vault.
const (
	StartNew        Start = "new"
	StartUnfinished Start = "unfinished" // an earlier run has published it, and was cut off
	StartKit        Start = "kit"        // by --phrase-file, also after a recovery
	StartExisting   Start = "existing"
)

// Plan is a request, and what setup has found out about the machine before it makes anything. The terminal and the page
// show it, answers change it, and a Run applies it.
type Plan struct {
	Request

	Home local.Home
	Host string // this machine's name
	Now  func() time.Time

	Start     Start
	Carried   bool          // this run fills the vault from an off-site copy, or from one without a quorum
	FormerKit string        // the file of Phrase, if it opens the vault before that move
	WasReader bool          // a recovery has let this machine read the vault
	Own       ownstore.Plan // zero unless the vault is in a store on this machine
	Dead      seats.Layout  // the store that StartOver gives up
	Addrs     []string      // of nodes to start from
	Written   Written
	Words     *local.Kit   // nil if the kit is not at hand
	First     ident.Signed // the charter of an unfinished vault

	Offer    Offer
	Chosen   []Operator
	People   []guardian.Public
	Pages    paper.Language
	Replaced *ledger.Charter // of the vault that a move leaves; nil in setup

	Sources  Sources
	Draft    jobs.Draft
	JobNames []string         // of the jobs that back up the paths
	Unlisted Sources          // what no job backs up yet
	Servers  []servers.Server // that run in the paths
	Logs     []*Log           // of those servers
	Links    []Link           // in the paths, to folders that no job backs up
	HasSQL   bool             // the paths have an SQLite file or a dump; only looked for if small chunks are to be offered

	Recalls bool             // this command looks for lost machines
	AsOf    time.Time        // of their settings; zero means the newest
	Old     []history.Device // that this machine may have replaced; only to be shown

	// These are known only while the plan is applied.
	ID      ident.CID
	Charter ledger.Charter
	Rights  ledger.Rights     // that this machine has now; see LastingRights
	Revoked []ident.PublicKey // by this run
	Resumed []string          // the lost machines' jobs that this run has written

	Enrolling    bool                      // setup has enrolled this machine, and its rights are not final
	hasStored    bool                      // this machine had entries before this run
	grants       map[ident.PublicKey]Terms // of the other devices that could add
	bucketWriter ident.PublicKey           // the last of the others that has written the buckets
}

// OnStore reports whether the vault is, or will be, in a store on this machine's own disks.
func (p *Plan) OnStore() bool { return p.Own.Store != "" }

// GivesUp reports whether this run sets a store aside.
func (p *Plan) GivesUp() bool { return p.Dead.Store != "" }

// OwnFolders are those that no backup takes, with those of a store that is still to be made.
func (p *Plan) OwnFolders() []string {
	if !p.OnStore() {
		return OwnFolders(p.Home)
	}
	return append(OwnFolders(p.Home), FoldersOfStore(p.Home, p.Own.Layout)...)
}
