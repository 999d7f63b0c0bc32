package vaultcmd

import (
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/cmd/holdfast/vaulttext"
	"holdfast/ledger"
	"holdfast/vault/holders"
)

// createdMessage is printed by vault create.
type createdMessage struct {
	ID        string   `json:"id"` // the same as vault
	Vault     string   `json:"vault"`
	Name      string   `json:"name"`
	Network   string   `json:"network"`
	Version   int64    `json:"charter_version"`
	Code      string   `json:"code"` // erasure code K/N
	Members   int      `json:"members"`
	Guardians int      `json:"guardians"`
	Threshold int      `json:"threshold"`
	Law       []string `json:"law"`    // where one operator or zone would hold more of a segment than may be lost
	Kit       string   `json:"kit"`    // the file of the recovery kit
	Device    string   `json:"device"` // this machine's key

	LeftOut []unusableJSON `json:"left_out"` // operators that were listed or found, and take no shards
	*paperFiles
}

func (createdMessage) MessageType() string { return "initialized" }

// unusableMessage is printed by vault create and vault change, on standard error, if they fail and some
// operators cannot be used.
type unusableMessage struct {
	Operators []unusableJSON `json:"operators"`
}

func (unusableMessage) MessageType() string { return "unusable_operators" }

type unusableJSON struct {
	Operator string           `json:"operator"` // its key
	Name     string           `json:"name"`     // empty if no node of it was found
	Reason   holders.Obstacle `json:"reason"`   // not_found, unreachable, no_space, draining, away, certificate_expired or too_old
	Message  string           `json:"message"`
}

type voidedJSON struct {
	Request   string             `json:"request"`
	Kind      ledger.RequestKind `json:"kind"`      // release, expiry or charter
	Subject   string             `json:"subject"`   // what it asked for
	Approvals int                `json:"approvals"` // that it had
	Again     string             `json:"ask_again"` // how to make it anew
}

// paperMessage is printed by vault paper.
type paperMessage struct {
	Vault string `json:"vault"`
	*paperFiles
}

func (paperMessage) MessageType() string { return "paper" }

type paperFiles struct {
	Page  string   `json:"page"`  // the file of the kit's page for printing
	Cards []string `json:"cards"` // the files of the guardians' cards
}

// charterMessage is printed by vault change.
type charterMessage struct {
	State   string       `json:"state"` // done, requested or waits
	Number  int64        `json:"number"`
	Charter string       `json:"charter"` // the charter's CID
	Version int64        `json:"charter_version"`
	Lowers  []string     `json:"lowers"` // how the change lowers protection
	Request string       `json:"request,omitempty"`
	Rescue  *rescueVotes `json:"rescue,omitempty"` // if too few members have their votes for a quorum

	Voided   []voidedJSON   `json:"voided,omitempty"`   // open requests that the new charter has voided
	Unusable []unusableJSON `json:"unusable,omitempty"` // new operators that take no shards now
}

func (charterMessage) MessageType() string { return "charter" }

type rescueVotes struct {
	Lost    []string `json:"votes_lost"` // the members that have lost them
	Kept    int      `json:"votes_kept"`
	Needed  int      `json:"votes_needed"`
	Certain bool     `json:"certain"` // nothing that was acknowledged can be left out
}

// pointerMessage is printed by vault pointer.
type pointerMessage struct {
	Pointer   string   `json:"pointer"` // the line to publish
	TXT       string   `json:"txt"`     // the same as the value of a TXT record
	Addresses []string `json:"addresses"`
	Time      cli.Time `json:"time,omitzero"`
}

func (pointerMessage) MessageType() string { return "pointer" }

// joinRequestMessage is printed by vault join --request.
type joinRequestMessage struct {
	Device string `json:"device"` // this machine's key
	Name   string `json:"name"`
	File   string `json:"file"`
}

func (joinRequestMessage) MessageType() string { return "join_request" }

// addedMessage is printed by vault device add.
type addedMessage struct {
	vaulttext.GrantFields
	Quota  int64  `json:"quota"` // bytes on all nodes together; 0 for no limit
	Vault  string `json:"vault"`
	Invite string `json:"invite"` // the file of the invitation
}

func (addedMessage) MessageType() string { return "device_added" }

// renewedMessage is printed by vault device renew.
type renewedMessage struct {
	vaulttext.GrantFields
	vaulttext.GrantLimits
}

func (renewedMessage) MessageType() string { return "device_renewed" }

// revokedMessage is printed by vault device revoke.
type revokedMessage struct {
	vaulttext.GrantFields
	Acks       int                   `json:"acks"`              // members that have the revocation
	Members    int                   `json:"members"`           // 0 if it was revoked before
	Rotated    bool                  `json:"recipient_rotated"` // new data is encrypted with a new key
	Unfinished []deleting.Unfinished `json:"unfinished"`        // its backups that still block deletions
	Voided     []voidedJSON          `json:"voided,omitempty"`  // open requests that the revocation has voided
}

func (revokedMessage) MessageType() string { return "device_revoked" }
