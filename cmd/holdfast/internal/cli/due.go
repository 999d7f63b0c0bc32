package cli

import (
	"holdfast/internal/vault/follow"
)

// Due is something that a closed network asks of a vault's charter.
type Due struct {
	Kind      follow.Kind `json:"kind"` // arrives, leaves, removed, gone, new_node, renew or hands_over
	Name      string      `json:"name"` // of the operator, by its own word
	Key       string      `json:"key"`
	InvitedBy string      `json:"invited_by,omitempty"` // the name and fingerprint of a newcomer's inviter
	Urgent    bool        `json:"urgent"`
	Message   string      `json:"message"`
}

// DueOf returns an item in its JSON form.
func DueOf(i follow.Item) Due {
	d := Due{Kind: i.Kind, Name: i.Name, Key: i.Key.String(), Urgent: i.Urgent, Message: i.Text()}
	if !i.InvitedBy.Key.IsZero() {
		d.InvitedBy = i.InvitedBy.String()
	}
	return d
}
