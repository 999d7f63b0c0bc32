package backupwatch

import (
	"strings"
	"time"

	"holdfast/placement/margin"
)

// State says how a participant's backups stand, over all its vaults.
type State string

// The states of a participant's backups.
const (
	OnTime    State = "on_time"
	Missed    State = "missed"    // a backup is late
	Silent    State = "silent"    // its alarm stands
	Unknown   State = "unknown"   // this node cannot tell now
	None      State = "none"      // it has never backed up
	Elsewhere State = "elsewhere" // this node is no member of its newest vault
	Removed   State = "removed"
)

// States returns all of them.
func States() []State { return []State{OnTime, Missed, Silent, Unknown, None, Elsewhere, Removed} }

// Text returns the state in words.
func (s State) Text() string { return strings.ReplaceAll(string(s), "_", " ") }

// NeedsPerson reports whether backups are missing, or may be.
func (s State) NeedsPerson() bool { return s == Missed || s == Silent || s == Unknown }

// Report is what one node knows of all participants' backups. Commands, alerts, metrics and pages all read it.
type Report struct {
	Time         time.Time     `json:"time"`                // at which they were judged
	Participants []Participant `json:"participants"`        // by name; a removed one only while it has a vault here
	Unclaimed    []Vault       `json:"unclaimed,omitempty"` // vaults of no participant
}

// Participant is how one participant's backups stand. Its name is a foreign text.
type Participant struct {
	Name        string    `json:"name"`  // of the participant
	Label       string    `json:"label"` // the name, with the fingerprint if another participant has it too
	Fingerprint string    `json:"fingerprint"`
	Self        bool      `json:"self"`                 // it is this node's operator
	State       State     `json:"state"`                // on_time, missed, silent, unknown, none, elsewhere or removed
	LastBackup  time.Time `json:"last_backup,omitzero"` // or commit, in any of its vaults
	Every       float64   `json:"every,omitempty"`      // its usual interval, in seconds; absent without a backup
	ByOthers    bool      `json:"by_others,omitempty"`  // this node is no member, and shows what the members say
	Vaults      []Vault   `json:"vaults,omitempty"`     // the one with the newest backup first
}

// Vault is one vault of which this node has the ledger or shards.
type Vault struct {
	ID         string         `json:"vault"`
	Known      bool           `json:"known"`                // this node is a member, and has read the ledger
	LastBackup time.Time      `json:"last_backup,omitzero"` // or commit; absent if there is none, or it is not known
	Older      bool           `json:"older"`                // another vault of the participant has a newer backup
	Margin     *margin.Report `json:"margin,omitempty"`     // absent unless this node is a member
	Bytes      int64          `json:"bytes"`                // on this node
	Evicted    bool           `json:"evicted,omitempty"`    // by this node
}

// ShortID returns the end of an ID, since all begin alike. Commands of a node take it for the whole.
func ShortID(id string) string {
	const length = 8
	if len(id) <= length {
		return id
	}
	return ".." + id[len(id)-length:]
}

// Row is one line of a table: a vault, or a participant that has none here.
type Row struct {
	Vault              // zero if the participant has none
	Owner *Participant // nil if the vault is unclaimed
	State State        // the owner's, in its first row only
}

// Rows returns each participant's vaults, and then the unclaimed ones. A nil report has none.
func (r *Report) Rows() (rows []Row) {
	if r == nil {
		return nil
	}
	for i := range r.Participants {
		p, first := &r.Participants[i], len(rows)
		for _, v := range p.Vaults {
			rows = append(rows, Row{Vault: v, Owner: p})
		}
		if len(p.Vaults) == 0 {
			rows = append(rows, Row{Owner: p})
		}
		rows[first].State = p.State
	}
	for _, v := range r.Unclaimed {
		rows = append(rows, Row{Vault: v})
	}
	return rows
}
