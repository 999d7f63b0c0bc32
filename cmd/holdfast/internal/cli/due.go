package cli

import (
	"holdfast/internal/vault/follow"
)

// HintFollow is the owner's one command for all that a closed network makes due.
const HintFollow = "holdfast vault change --follow-network --phrase-file KIT"

// Due is something that a closed network asks of a vault's charter.
type Due struct {
	Kind      follow.Kind `json:"kind"` // arrives, leaves, removed, gone, new_node or renew
	Name      string      `json:"name"` // of the operator, by its own word
	Key       string      `json:"key"`
	InvitedBy string      `json:"invited_by,omitempty"` // the name and fingerprint of a newcomer's inviter
	Urgent    bool        `json:"urgent"`
	Message   string      `json:"message"`
}

// DueOf returns an item in its JSON form.
func DueOf(i follow.Item) Due {
	d := Due{Kind: i.Kind, Name: i.Name, Key: i.Key.String(), Urgent: i.Urgent, Message: DueText(i)}
	if !i.InvitedBy.Key.IsZero() {
		d.InvitedBy = i.InvitedBy.String()
	}
	return d
}

// DueText says what has happened to an operator.
func DueText(i follow.Item) string {
	switch i.Kind {
	case follow.Leaves:
		return i.String() + " is leaving"
	case follow.Removed:
		return i.String() + " was removed from the network"
	case follow.Gone:
		return i.String() + " is gone"
	case follow.NewNode:
		return i.String() + " has a new node"
	case follow.Renew:
		return i.String() + " cannot vote"
	}
	return i.String() + ", " + Inviter(i) + ", has joined"
}

// Inviter says how a newcomer came into the network.
func Inviter(i follow.Item) string {
	if i.InvitedBy.Key.IsZero() {
		return "the network's founder"
	}
	return "invited by " + i.InvitedBy.String()
}
