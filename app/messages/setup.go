package messages

import (
	"holdfast/app/setup"
	"holdfast/vault/deletion/longpast"
)

// SetupPlan is printed by setup before it makes anything, also with --dry-run. It has all that the questions show.
type SetupPlan struct {
	DryRun    bool        `json:"dry_run"`
	Start     setup.Start `json:"start"`              // new, unfinished, kit (by --phrase-file) or existing
	Name      string      `json:"name"`               // of the vault
	Paths     []string    `json:"paths"`              // to back up
	Exclude   []string    `json:"exclude"`            // holdfast's own folders and keys in the paths
	Config    string      `json:"config"`             // the configuration file
	Jobs      []string    `json:"jobs"`               // that back up some of the paths already
	NewJob    string      `json:"new_job,omitempty"`  // for the other paths
	Schedule  string      `json:"schedule,omitempty"` // of the new job
	Scheduler string      `json:"scheduler,omitempty"`
	Notifies  bool        `json:"notifies"`            // the file or the flags name a route
	Questions []Question  `json:"questions"`           // that no flag has answered; --yes takes their defaults
	NewVault  *NewVault   `json:"new_vault,omitempty"` // if setup makes one

	Store   []StoreFolder `json:"store,omitempty"`   // the folders of this machine's own store; new_vault then has no operators
	Promise string        `json:"promise,omitempty"` // what a new store survives, in words

	Servers     []DatabaseServer `json:"servers,omitempty"`      // that run in the paths; each gets a job for its dump
	OldMachines []OldMachine     `json:"old_machines,omitempty"` // with --dry-run after a recovery: those that this one may have replaced
}

// MessageType implements Message.
func (SetupPlan) MessageType() string { return "setup_plan" }

// Question is one that this run has to settle, and that no flag has answered.
type Question struct {
	ID    string `json:"id"`    // operators, guardians, kit, schedule, notify or times
	Flags string `json:"flags"` // that answer it, in words
}

// StoreFolder is a folder of this machine's own store.
type StoreFolder struct {
	Path  string `json:"path"`  // of the folder
	Disk  int    `json:"disk"`  // folders on one device have the same number
	Seats int    `json:"seats"` // how many of the store's nodes it holds
}

type DatabaseServer struct {
	Product string   `json:"product"` // PostgreSQL or MySQL
	Folder  string   `json:"folder"`  // the server's data folder
	Command []string `json:"command"` // empty if setup knows none

	Log *LogOffer `json:"log,omitempty"` // with --dry-run or --continuous: what it takes to keep every second
}

type LogOffer struct {
	Server  string   `json:"server"`                 // PostgreSQL, MySQL or MariaDB
	Bytes   int64    `json:"bytes"`                  // that the log and its bases will take, with redundancy; an estimate
	KeepMiB int64    `json:"wal_keep_mib,omitempty"` // to which setup raises wal_keep_size
	Gateway bool     `json:"installs_gateway"`       // setup installs the S3 gateway on loopback
	Notes   []string `json:"notes,omitempty"`        // such as the unlogged tables, in words
	Refusal string   `json:"refusal,omitempty"`      // why the log cannot be kept, and what would change that
}

type OldMachine struct {
	Name     string `json:"name"`                // of its device
	Key      string `json:"key"`                 // of its device
	LastUsed *Time  `json:"last_used,omitempty"` // when it last wrote to the vault
}

type NewVault struct {
	Network     string        `json:"network"`
	Closed      bool          `json:"closed"`               // the network stores only for invited participants
	Operators   []Operator    `json:"operators"`            // that were found
	Enough      bool          `json:"enough"`               // if not, the command fails after this message
	Warning     string        `json:"warning,omitempty"`    // that one participant stands behind most of the chosen
	MayBeLost   int           `json:"may_be_lost"`          // operators, and all snapshots can be restored
	MayBeDown   int           `json:"may_be_down"`          // operators, and backups go on; relays are counted
	OnlyRelay   string        `json:"only_relay,omitempty"` // an operator whose failure puts others out of reach
	Replaceable int           `json:"replaceable"`          // operators in the vault's life, without guardians
	Times       []WaitingTime `json:"times"`                // the vault's waiting times
	LongPast    longpast.Rule `json:"long_past"`            // how many monthly and yearly snapshots are held
	Guardians   []Guardian    `json:"guardians"`            // of the vault
	Threshold   int           `json:"threshold"`
	Unguarded   []string      `json:"without_guardians"` // what such a vault cannot do
	Kit         string        `json:"kit"`               // the file for the recovery kit

	AbsentAfter int64 `json:"absent_after_seconds"` // after which the operators replace an absent member; 0 if the vault will not follow them
}

type Operator struct {
	Name        string `json:"name"` // of the operator
	Key         string `json:"key"`  // of the operator
	Fingerprint string `json:"fingerprint"`
	InvitedBy   string `json:"invited_by,omitempty"` // a name, with the fingerprint if it is not unique
	Founder     bool   `json:"founder"`              // it has founded the network
	Own         bool   `json:"own"`                  // it is this machine's
	Chosen      bool   `json:"chosen"`               // it will store the vault
	Obstacle    string `json:"obstacle,omitempty"`   // why it cannot be chosen, such as not_found or no_space
	Why         string `json:"why,omitempty"`        // the same in words
}

type WaitingTime struct {
	Flag    string `json:"flag"`    // without dashes in front
	Value   string `json:"value"`   // as the flag takes it
	Seconds int64  `json:"seconds"` // the same in seconds
	Meaning string `json:"meaning"` // what the time protects, in words

	LeastSeconds int64 `json:"least_seconds"` // the shortest time that this vault can have
}

type Guardian struct {
	Name string `json:"name"` // of the guardian
	Key  string `json:"key"`  // the guardian's public key
}

// SetupEnd is printed by setup at its end if the vault exists, also before an error and after an interruption.
type SetupEnd struct {
	Name     string   `json:"name"` // of the vault on this machine
	Vault    string   `json:"vault"`
	Complete bool     `json:"complete"` // no step has failed; todo names what is not resumed
	Saved    bool     `json:"saved"`    // every job has a snapshot
	Config   string   `json:"config"`   // the configuration file
	Jobs     []string `json:"jobs"`     // the names of the jobs
	Todo     []Todo   `json:"todo"`     // what the owner still has to do

	Open string `json:"open,omitempty"` // the kind of the gravest todo for which setup calls itself not complete
}

// MessageType implements Message.
func (SetupEnd) MessageType() string { return "setup" }

type Todo struct {
	Kind    string   `json:"kind"` // print_kit, delete_kit, hand_out_cards, tell_guardians, add_operators, guard, revoke, old_node, start_node, renew, not_resumed, sudden_loss, no_job, narrow_rights, delete_reader, remove_kit, review, new_key, dump, continuous, log_ping, links, notify, test_notify, run_job, run_drill, start_scheduler, repair_at_login, or fix_ and a step
	Message string   `json:"message"`
	Items   []string `json:"items"` // files, or a command
}
