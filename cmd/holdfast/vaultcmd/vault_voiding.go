package vaultcmd

import (
	"context"
	"strings"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health/newstext"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/deletion/requests"
)

const voidYesHelp = "do not ask before open requests become void"

// voiding names the requests that a command voids, and asks first on a terminal.
type voiding struct {
	app     *cli.App
	session *vault.Session
	asks    bool
	told    []messages.Voided
}

// reviewVoiding makes a session show its owner the requests that it is about to void.
func reviewVoiding(a *cli.App, s *vault.Session, yes bool) *voiding {
	v := &voiding{app: a, session: s, asks: !yes && a.IsInteractive()}
	s.Charters.Reviewer = v
	return v
}

// ReviewVoiding implements charters.VoidReviewer.
func (v *voiding) ReviewVoiding(ctx context.Context, open []requests.Case) (asked bool, err error) {
	for _, k := range open {
		subject := "the deletion of " + newstext.Subject(k)
		if len(k.Request.Targets) == 0 {
			subject = newstext.Subject(k)
		}
		if wanted := newstext.Wanted(k, v.session.Replica.Charter()); len(wanted) > 0 {
			subject += ": " + prose.Cut(strings.Join(wanted, ", "), 160)
		}
		v.app.WarnAs(messages.WarnRequestVoided, "this voids request %.8s (%s); its approvals and waiting time are lost; to ask again, %v", k.ID(), subject, charters.AskAgain(k))
		v.told = append(v.told, messages.Voided{Request: k.ID(), Kind: k.Request.Kind, Subject: subject, Approvals: len(k.Approvals), Again: v.app.Sprintf("%v", charters.AskAgain(k))})
	}
	if !v.asks {
		return false, nil
	}
	cli.Writef(v.app.Err, "go on, and void %s? [y/N] ", prose.Plural(len(open), "request"))
	line, _ := v.app.ReadKeys(ctx, 0) // no answer is no
	if !isYes(string(line)) {
		return true, exit.WithRemedy(charters.ErrKeepsRequests, exit.Failed,
			remedy.Stepf("complete or veto them, then run the same command again; %v shows what they wait for", remedy.Command{"release", "list"}))
	}
	return true, nil
}

func isYes(answer string) bool {
	word := strings.ToLower(strings.TrimSpace(answer))
	return word == "y" || word == "yes"
}
