package guarding

import (
	"context"
	"errors"

	"holdfast/app/invite"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/store/seats"
)

func InviteAgain(name string) remedy.Remedy {
	return remedy.Stepf("make a new line with %v", remedy.Command{"guardian", "invite", name, "--again"})
}

// ReplaceCommand is the one command for a guardian who has lost her key.
func ReplaceCommand(name string) remedy.Remedy {
	return remedy.Command{"vault", "change", "--replace-guardian", name, "--phrase-file", "KIT"}.Step()
}

// PrintLine prints the line of an invitation, or its message.
func PrintLine(a *cli.App, i invite.Invitation) {
	a.Reportf(InvitationMessageOf(i), "%s\n", i.Line)
}

// Invite makes an invitation, or returns the earlier one of that name.
func Invite(ctx context.Context, a *cli.App, m invite.Machine, t invite.Terms) (invite.Invitation, error) {
	i, err := m.Invite(ctx, t)
	if err == nil {
		WarnOfNodes(a, i.Progress)
		warnOfClosedStore(a, t.Name)
	}
	return i, Explain(err, InviteAgain(t.Name))
}

// warnOfClosedStore says that a line has only loopback addresses.
func warnOfClosedStore(a *cli.App, name string) {
	h, _ := cli.Home() // without one there is no store
	if l, err := seats.Load(h.Dir); err == nil && l.Listen == "" {
		a.Warn("the store listens only on this machine, so this line works nowhere else; open the store with %v, and %v",
			remedy.Command{"network", "invite", "NAME", "--merchant"}, InviteAgain(name))
	}
}

// Standing says in one line what has become of an invitation, and what is next.
func Standing(i invite.Invitation) remedy.Remedy {
	name := visible.Name(i.Name)
	switch {
	case i.State == invite.Verified && len(i.Answers) > 1:
		return remedy.Stepf("%s is verified; another key has answered the line too, and is not used", name)
	case i.State == invite.Verified:
		return remedy.Stepf("%s is verified", name)
	case i.Err != nil:
		return remedy.Stepf("%s may have answered; the nodes could not be asked", name)
	case i.State == invite.Answered:
		return remedy.Stepf("%s has accepted; call them, and run: %v", name, remedy.Command{"guardian", "verify", i.Name})
	case i.State == invite.Contested:
		return remedy.Stepf("%s: %d DIFFERENT KEYS have answered, and none is taken; call them, and run: %v", name, len(i.Answers), remedy.Command{"guardian", "verify", i.Name})
	case i.State == invite.Expired:
		return remedy.Stepf("%s did not answer in time; to make a new line: %v", name, remedy.Command{"guardian", "invite", i.Name})
	}
	return remedy.Stepf("%s has not answered yet; the line lasts until %s", name, typed.FormatTime(i.Expires))
}

// Verify takes the key that has some words. Without words it asks on the terminal.
func Verify(ctx context.Context, a *cli.App, m invite.Machine, name string, words invite.Words) (i invite.Invitation, err error) {
	if words == "" {
		switch i, err = m.Invitation(ctx, name); {
		case i.State == invite.Verified:
			return i, nil
		case err != nil:
			return i, Explain(err, InviteAgain(name))
		case len(i.Answers) == 0:
			return i, exit.WithRemedy(cli.Waiting{Err: errors.New(a.Sprintf("%v", Standing(i)))}, exit.Forbidden, remedy.Stepf("the guardian runs %v; then run this command again",
				remedy.Command{"guardian", "accept", "CODE"}))
		case !a.IsInteractive():
			return i, exit.Usagef("--words is needed without a terminal: the ten words that %s reads out", name)
		}
		cli.Writef(a.Err, "Call %s on a number that you already had, and have the words on their screen read out.\n", i.Name)
		if words, err = ConfirmedWords(ctx, a, i.Answers, "Do you hear exactly these words? Type yes:"); err != nil {
			return i, err
		}
	}
	i, err = m.Verify(ctx, name, words)
	return i, Explain(err, InviteAgain(name))
}

// Declined reports whether Verify has failed only because the words were not confirmed, or were wrong.
func Declined(err error) bool {
	return errors.Is(err, errUnconfirmed) || errors.Is(err, invite.ErrWords)
}
