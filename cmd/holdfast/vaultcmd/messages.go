package vaultcmd

import (
	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/cmd/holdfast/vaulttext"
)

// createdMessage is printed by vault create.
type createdMessage struct {
	ID        string   `json:"id"` // the same as vault
	Vault     string   `json:"vault"`
	Name      string   `json:"name"` // of the vault on this machine
	Network   string   `json:"network"`
	Version   int64    `json:"charter_version"`
	Code      string   `json:"code"`      // erasure code K/N
	Members   int      `json:"members"`   // of the vault
	Guardians int      `json:"guardians"` // of the vault
	Threshold int      `json:"threshold"`
	Law       []string `json:"law"`    // where one operator or zone would hold more of a segment than may be lost
	Kit       string   `json:"kit"`    // the file of the recovery kit
	Device    string   `json:"device"` // this machine's key

	AbsentAfter int64 `json:"absent_after_seconds"` // after which the operators replace an absent member; 0 if the vault does not follow them

	LeftOut []messages.Unusable `json:"left_out"` // operators that were listed or found, and take no shards
	*paperFiles
}

func (createdMessage) MessageType() string { return "initialized" }

// unusableMessage is printed by vault create and vault change, on standard error, if they fail and some
// operators cannot be used.
type unusableMessage struct {
	Operators []messages.Unusable `json:"operators"` // that cannot be used
}

func (unusableMessage) MessageType() string { return "unusable_operators" }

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

// pointerMessage is printed by vault pointer.
type pointerMessage struct {
	Pointer   string   `json:"pointer"`       // the line to publish
	TXT       string   `json:"txt"`           // the same as the value of a TXT record
	Addresses []string `json:"addresses"`     // of the nodes that it names
	Time      cli.Time `json:"time,omitzero"` // when the pointer was signed
}

func (pointerMessage) MessageType() string { return "pointer" }

// joinRequestMessage is printed by vault join --request.
type joinRequestMessage struct {
	Device string `json:"device"` // this machine's key
	Name   string `json:"name"`   // that this machine asks for as a device
	File   string `json:"file"`   // that holds the request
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
	Voided     []messages.Voided     `json:"voided,omitempty"`  // open requests that the revocation has voided
}

func (revokedMessage) MessageType() string { return "device_revoked" }
