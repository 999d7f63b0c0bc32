package guarding

import (
	"time"

	"holdfast/app/invite"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/status"
)

// guardianMessage is printed by guardian list for each guardian.
type guardianMessage struct {
	Name      string    `json:"name"`          // of the guardian
	Key       string    `json:"key"`           // the guardian's public key
	Confirmed bool      `json:"confirmed"`     // the guardian has confirmed the current share
	Old       bool      `json:"old"`           // the confirmation should be repeated
	Kept      int       `json:"kept"`          // members that have the confirmation
	Time      *cli.Time `json:"time,omitzero"` // of the confirmation
	Age       *float64  `json:"age,omitempty"` // of the confirmation, in seconds

	// The guardian has confirmed with a program that cannot read an upgraded vault. In such a vault, confirmed is false.
	OldProgram bool `json:"old_program,omitempty"`

	ToldBy []string `json:"told_by,omitzero"` // operators that would mail the guardian about a request; only from guardian list
}

func (guardianMessage) MessageType() string { return "guardian" }

func GuardianMessageOf(g requests.Confirmed, now time.Time) guardianMessage {
	m := guardianMessage{Name: g.Name, Key: g.Key.String(), Confirmed: g.Counts(), Old: g.Old(now), Kept: g.Kept, Time: cli.TimeIfSet(g.Time)}
	if !g.Time.IsZero() {
		m.OldProgram = g.Reads < ledger.CharterV2
		m.Age = new(max(now.Sub(g.Time), 0).Seconds())
	}
	return m
}

// Shares is embedded in a message that says which guardians have confirmed their shares.
type Shares struct {
	Confirmed     int               `json:"guardians_confirmed"`   // guardians that have confirmed their shares
	Unconfirmed   []string          `json:"guardians_unconfirmed"` // the names of the others
	Confirmations []guardianMessage `json:"confirmations"`         // one for each guardian
}

// SharesOf returns nil if the charter has no shares, or no member has answered.
func SharesOf(ch ledger.Charter, st status.Status) *Shares {
	if len(ch.Secret) == 0 || st.GuardiansErr != nil {
		return nil
	}
	silent := unconfirmed(st.Guardians)
	s := &Shares{Confirmed: len(st.Guardians) - len(silent), Unconfirmed: silent, Confirmations: []guardianMessage{}}
	for _, g := range st.Guardians {
		s.Confirmations = append(s.Confirmations, GuardianMessageOf(g, st.Asked))
	}
	return s
}

// invitationMessage is printed by guardian invite, guardian verify and vault change --replace-guardian, and by guardian
// invitations for each invitation.
type invitationMessage struct {
	Name    string         `json:"name"`          // of the invited guardian
	Line    string         `json:"line"`          // to send to the guardian
	Expires cli.Time       `json:"expires"`       // when the invitation ends
	State   invite.State   `json:"state"`         // waiting, answered, contested, verified or expired
	Answers []invite.Words `json:"answers"`       // the words of each key that has answered
	Key     string         `json:"key,omitempty"` // the guardian's, once it is verified
	Nodes   int            `json:"nodes"`         // that hold the line's letters
}

func (invitationMessage) MessageType() string { return "guardian_invitation" }

func InvitationMessageOf(i invite.Invitation) invitationMessage {
	return invitationMessage{i.Name, i.Line, cli.Time(i.Expires), i.State, append([]invite.Words{}, i.Answers...), prose.Mark(!i.Key.IsZero(), i.Key.String()), i.Nodes}
}
