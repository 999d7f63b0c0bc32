package guardiancmd

import (
	"holdfast/app/invite"
	"holdfast/cmd/holdfast/cli"
)

// acceptedMessage is printed by guardian accept.
type acceptedMessage struct {
	Name      string       `json:"name"`       // the guardian's, as the owner wrote it
	VaultName string       `json:"vault_name"` // empty if the owner gave none
	Words     invite.Words `json:"words"`      // to read to the owner
	KeyFile   string       `json:"key_file"`   // that holds the guardian's secret key
	NewKey    bool         `json:"new_key"`    // this run has made the key
}

func (acceptedMessage) MessageType() string { return "guardian_accepted" }

// assistanceMessage is printed by guardian assist.
type assistanceMessage struct {
	VaultName string       `json:"vault_name"`
	Line      string       `json:"line"`    // to send to the person who recovers
	Expires   cli.Time     `json:"expires"` // when the line ends
	State     invite.State `json:"state"`   // waiting, answered, contested, or verified when the share is sent
	Answers   int          `json:"answers"` // how many machines have answered
	Threshold int          `json:"threshold"`
	Warning   string       `json:"warning"` // to show the guardian before she confirms
}

func (assistanceMessage) MessageType() string { return "guardian_assistance" }
