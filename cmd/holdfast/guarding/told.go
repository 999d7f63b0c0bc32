package guarding

import (
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault/deletion/requests"
)

func AllowMail() remedy.Remedy {
	return remedy.Stepf("an operator turns it on with %v", remedy.Command{"node", "mail", "ADDRESS", "--smtp", "HOST:PORT"})
}

// PrintTold says which guardians would hear of a request by mail, and from how many operators.
func PrintTold(a *cli.App, t requests.Told) {
	untold := t.Untold()
	switch names := strings.Join(untold, ", "); {
	case len(t.Guardians) == 0:
		return
	case len(untold) == 0:
		a.Printf("mail: every guardian would be told of a request\n")
	case t.Offering == 0:
		a.Printf("mail: no operator would tell %s of a request; %v\n", names, AllowMail())
	default:
		a.Printf("mail: no operator would tell %s of a request; next, each of them runs: %v\n", names, remedy.Command{"guardian", "mail", "ADDRESS"})
	}
	for _, g := range t.Guardians {
		if n := len(g.Operators); n > 0 {
			a.Printf("  %s would be told by %s: %s\n", g.Name, prose.Plural(n, "operator"), prose.Some(g.Operators))
		}
	}
	if len(t.Silent) > 0 {
		a.Printf("  not counted, because they could not be asked: %s\n", prose.Some(t.Silent))
	}
}

// Told is embedded in a message that says which guardians would hear of a request by mail.
type Told struct {
	Each        []toldGuardian `json:"guardians_told"`   // every guardian
	Untold      []string       `json:"guardians_untold"` // the names of those that no operator would tell
	MailMembers int            `json:"mail_members"`     // members whose operators allow mail to guardians
	MailSilent  []string       `json:"mail_silent"`      // members that could not be asked, and count as telling none
}

type toldGuardian struct {
	Name      string   `json:"name"`      // of the guardian
	Key       string   `json:"key"`       // the guardian's public key
	Operators int      `json:"operators"` // that would write to the guardian
	ToldBy    []string `json:"told_by"`   // their names
}

// ToldOf returns the fields for a message.
func ToldOf(t requests.Told) Told {
	m := Told{[]toldGuardian{}, prose.ListOf(t.Untold()), t.Offering, prose.ListOf(t.Silent)}
	for _, g := range t.Guardians {
		m.Each = append(m.Each, toldGuardian{g.Name, g.Key.String(), len(g.Operators), prose.ListOf(g.Operators)})
	}
	return m
}
