package setup

import (
	"time"

	"holdfast/internal/notify"
	"holdfast/internal/typed"
	"holdfast/vault/charters"
)

// The indexes of the waiting times that a new vault fixes.
const (
	Retention = iota
	Cooling
	Trash
	Expiry
	waitingTimes
)

// DeclineAll stands in Request.Decline for all that a lost machine did.
const DeclineAll = "all"

// Request is what the flags and the answers say. An answer replaces its flag's default.
type Request struct {
	Store     []string // folders for a store on this machine
	StartOver bool     // the store that the machine has is dead
	Name      string   // of the vault
	Phrase    string   // the file with the kit of an existing vault; - is standard input

	FullRights bool // and no quota, whichever machine this one replaces

	// A new vault.
	KitFile     string
	Operators   []string // by name or fingerprint; none means all
	AllowFew    bool     // fewer than EnoughOperators will do
	Guardians   []string // names or files
	Threshold   int      // 0 means a majority
	NoGuardians bool
	Times       [waitingTimes]string // as typed
	StrictLimit time.Duration        // how far ahead a strict hold may end
	Following   charters.Following
	Churn       bool // only for a gateway

	// The jobs.
	Exclude     []string
	IgnoreFile  string
	Schedule    string
	NoSchedule  bool
	SmallChunks bool
	NoDumps     bool
	Tell        notify.Config
	NoNotify    bool

	// Every second of the databases.
	Continuous bool
	LogKeyFile string // from another machine's gateway; it implies Continuous
	LogPing    string // the URL of a monitor

	// A lost machine's settings. Of these, --yes accepts only the rules of an Heir.
	ReviewedFile string
	TakeOver     bool     // the old machine is gone for good
	Decline      []string // IDs of items, DeclineRules or DeclineAll
	Smaller      []string // names of dumps that may be smaller than the lost machine's last

	Given Given
}

// Given tells the values that a flag has set from the defaults.
type Given struct {
	KitFile, Schedule, SmallChunks bool
	Times                          [waitingTimes]bool
}

// Span returns a waiting time that has been checked.
func (r *Request) Span(i int) time.Duration {
	d, _ := typed.ParseDuration(r.Times[i], typed.Refused)
	return d
}

func (r *Request) answersAboutLost() bool {
	return r.ReviewedFile != "" || r.TakeOver || len(r.Decline)+len(r.Smaller) > 0
}
