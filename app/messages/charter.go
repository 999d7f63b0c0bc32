package messages

import (
	"holdfast/ledger"
	"holdfast/vault/follow"
	"holdfast/vault/holders"
)

// Charter is printed by vault change.
type Charter struct {
	State   string       `json:"state"`   // done, requested or waits
	Number  int64        `json:"number"`  // of the charter
	Charter string       `json:"charter"` // the charter's CID
	Version int64        `json:"charter_version"`
	Lowers  []string     `json:"lowers"` // how the change lowers protection
	Request string       `json:"request,omitempty"`
	Rescue  *RescueVotes `json:"rescue,omitempty"` // if too few members have their votes for a quorum

	Voided   []Voided   `json:"voided,omitempty"`   // open requests that the new charter has voided
	Unusable []Unusable `json:"unusable,omitempty"` // new operators that take no shards now
}

// MessageType implements Message.
func (Charter) MessageType() string { return "charter" }

type RescueVotes struct {
	Lost    []string `json:"votes_lost"`   // the members that have lost them
	Kept    int      `json:"votes_kept"`   // members that still have their votes
	Needed  int      `json:"votes_needed"` // members that make a quorum
	Certain bool     `json:"certain"`      // nothing that was acknowledged can be left out
}

type Voided struct {
	Request   string             `json:"request"`
	Kind      ledger.RequestKind `json:"kind"`      // release, expiry or charter
	Subject   string             `json:"subject"`   // what it asked for
	Approvals int                `json:"approvals"` // that it had
	Again     string             `json:"ask_again"` // how to make it anew
}

type Unusable struct {
	Operator string           `json:"operator"` // its key
	Name     string           `json:"name"`     // empty if no node of it was found
	Reason   holders.Obstacle `json:"reason"`   // not_found, unreachable, no_space, draining, away, certificate_expired or too_old
	Message  string           `json:"message"`
}

// Handover is printed by vault change when seats of the owner's store have gone to other operators.
type Handover struct {
	Seats     []string `json:"seats"`     // they are needed until status has the note seat_spare
	Addresses []string `json:"addresses"` // that the kit needs now
	Renewed   []string `json:"renewed"`   // the kit's files that have got them
}

// MessageType implements Message.
func (Handover) MessageType() string { return "handover" }

// NetworkPlan is printed by vault change --follow-network before each change, and alone if it makes none.
type NetworkPlan struct {
	Changes bool         `json:"changes"` // a step is included
	Waits   bool         `json:"waits"`   // the change is a request that has to pass first
	Steps   []FollowStep `json:"steps"`   // empty if nothing is due

	Idle bool `json:"protects_nothing,omitempty"` // a seat is handed over, and the data would still be lost with the store's machine
}

// MessageType implements Message.
func (NetworkPlan) MessageType() string { return "network_plan" }

type FollowStep struct {
	Due
	Outcome  follow.Outcome `json:"outcome"`            // included, later, needs_guardians, needs_operator, unusable, unconfirmed or declined
	Action   follow.Action  `json:"action,omitempty"`   // replace, move, remove, admit, seat or renew
	With     string         `json:"with,omitempty"`     // the key of the operator that takes the place
	Newcomer *Due           `json:"newcomer,omitempty"` // that operator, if it is new to the vault
	Stays    bool           `json:"stays_admitted"`     // the replaced operator may still hold shards
	Why      []string       `json:"why"`                // it waits, or cannot be done
}

// Due is something that a closed network asks of a vault's charter.
type Due struct {
	Kind      follow.Kind `json:"kind"`                 // arrives, leaves, removed, gone, new_node, renew or hands_over
	Name      string      `json:"name"`                 // of the operator, by its own word
	Key       string      `json:"key"`                  // of the operator
	InvitedBy string      `json:"invited_by,omitempty"` // the name and fingerprint of a newcomer's inviter
	Urgent    bool        `json:"urgent"`               // the change should not wait
	Message   string      `json:"message"`
}
