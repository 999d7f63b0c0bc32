package messages

import (
	"holdfast/ledger"
	"holdfast/p2p/denial"
	"holdfast/vault/datakind"
)

// Claimed is printed by recover, with the type "recover", and by vault join, with the type "vault_join", when this machine has access.
type Claimed struct {
	Type string `json:"-"` // of the message

	Name      string          `json:"name"` // of the vault on this machine
	Vault     string          `json:"vault"`
	Network   string          `json:"network"`
	Rights    ledger.Rights   `json:"rights"`            // of this machine
	Snapshots int             `json:"snapshots"`         // in the vault
	Buckets   []string        `json:"buckets,omitempty"` // the names of the vault's buckets
	Kinds     datakind.Report `json:"kinds"`             // what was found; with --target, what is restored

	Freshness          string      `json:"freshness"`            // how sure it is that no newer snapshot exists
	Answers            int         `json:"answers"`              // members that answered
	Members            int         `json:"members"`              // of the vault
	Silent             []string    `json:"silent"`               // members that did not answer
	Refused            denial.List `json:"refused,omitempty"`    // members that answer and refuse
	ClockOffsetSeconds float64     `json:"clock_offset_seconds"` // by which this machine's clock is ahead of the members'
}

// MessageType implements Message.
func (m Claimed) MessageType() string { return m.Type }

// NextStep is printed by recover after a restore of all hosts, and by restore and recover after that of a database, for each thing to do next, in order.
type NextStep struct {
	Kind    string `json:"kind"`              // revoke, restore_database, start_database, put_back, load_dump, join, move, setup, take_over, rewind or restore_bucket
	Text    string `json:"text"`              // the step in words
	Command string `json:"command,omitempty"` // for sh; absent if only the owner knows it, and a comment if a newer dump replaces it
}

// MessageType implements Message.
func (NextStep) MessageType() string { return "next_step" }

// LossChoice is printed by restore and recover if latest follows a sudden loss, and so has replaced and deleted nothing.
type LossChoice struct {
	Snapshots     []string `json:"snapshot_ids"`             // that follow a loss
	Before        []string `json:"before_ids"`               // the last ones before it, unless they were deleted
	CommandBefore string   `json:"command_before,omitempty"` // for sh; it restores the state before the loss
	CommandAfter  string   `json:"command_after"`            // for sh; it restores the state after the loss
}

// MessageType implements Message.
func (LossChoice) MessageType() string { return "loss_choice" }
