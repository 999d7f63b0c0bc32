package requests

import (
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/replica/releases"
)

// Case is a request with what was said about it, put together from what the members
// show. What is signed was verified; what only members say stands in Views.
type Case struct {
	Request   ledger.Request
	Asker     string // the name of the device that signed it; empty for the owner, or if it is unknown
	Approvals []Voice
	Vetoes    []Voice
	Views     []CaseView // of the members that answered and know it
	Members   int        // that there are
	Quorum    int
	Strangers int // members that may lie besides f: see poll.Council.Strangers

	// State is how far the request has come: no further than a quorum of the members
	// goes along. Why says what is missing, in the words of one of them.
	State ledger.CaseState
	Why   string

	// Enacted says that the charter which it asked for has come into force. Its State is then void, as that of
	// every request under an earlier charter.
	Enacted bool

	// Commits is how many of its targets are proved to be commits of the buckets. Only a guardian's look at it sets that.
	Commits int

	// EndedBy names who vetoed a request that is void since, as after any change of the rules. It is empty for other requests.
	EndedBy string

	// Overridden says that an honest member has its only veto, which does not count: it waits longer.
	Overridden bool

	// Unapproved lists the earlier changes that an approval of this request for a charter accepts too.
	Unapproved []string
	// Newcomers are the operators that an open request for a charter admits. Only a guardian's look at it sets them.
	Newcomers []Newcomer
	// Needs is what the request must have before it passes.
	Needs ledger.Needs

	Releases []ident.CID // that a quorum has certified, and not taken back; verified
	Segments int         // in all that were certified

	// PartlyUndone says that a release stands despite an undo. The case is certified, and releases no more.
	PartlyUndone bool

	// RetainedUntil is when the retention and the holds of its snapshots end. Only a Desk knows it, for an open request.
	RetainedUntil time.Time

	Papers papers

	proved   *releases.Set    // all verified releases of the vault; nil unless the case is from Docket
	unproved []ledger.Request // all requests with a release whose certificate has not arrived; from Docket too

	certified []ident.CID // its releases in proved, whatever they are worth

	surplus map[ident.CID]bool // releases that are not announced: see limitDoubtful

	gap   gap  // in the list that it came with
	short bool // it was found by a short ID
}

// Voice is one approval or veto.
type Voice struct {
	Key  ident.PublicKey
	Name string    // the guardian's, or the device's
	Time time.Time // on the clock of who signed
	Kept int       // members that have it
}

// CaseView is what one member says about a case.
type CaseView struct {
	Member   string
	State    ledger.CaseState
	Why      string
	First    time.Time // when the member first saw the request
	Approved time.Time // when it had all the approvals; zero before
}

// papers are the signed parts of a case, and who has them.
type papers struct {
	Request, Successor ident.Signed
	Opinions           map[ledger.Stance]map[ident.PublicKey]ident.Signed
	held               map[ident.PublicKey]*ledger.Case // member's node -> what it showed
	answered           map[ident.PublicKey]bool         // members' nodes
}

// Says counts the members in one of the states.
func (k Case) Says(states ...ledger.CaseState) int {
	n := 0
	for _, v := range k.Views {
		if slices.Contains(states, v.State) {
			n++
		}
	}
	return n
}

// liars is how many members may lie.
func (k Case) liars() int { return ledger.Faults(k.Members) + k.Strangers }

// NeedsAttention reports whether a person should look at the request: it is open, and is not the
// automatic expiry that the charter has agreed to.
func (k Case) NeedsAttention() bool { return k.State.Open() && k.Request.Kind != ledger.RequestExpiry }
