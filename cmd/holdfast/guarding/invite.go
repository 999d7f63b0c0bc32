package guarding

import (
	"context"
	"errors"
	"fmt"

	"holdfast/app/invite"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/system/shell"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/store/seats"
)

func InviteAgain(name string) string {
	return "make a new line with holdfast guardian invite " + shell.Quote(name) + " --again"
}

// ReplaceCommand is the one command for a guardian who has lost her key.
func ReplaceCommand(name string) string {
	return "holdfast vault change --replace-guardian " + shell.Quote(name) + " --phrase-file KIT"
}

// PrintLine prints the line of an invitation, or its message.
func PrintLine(a *cli.App, i invite.Invitation) {
	if a.JSON {
		a.Emit(InvitationMessageOf(i))
	} else {
		a.Printf("%s\n", i.Line)
	}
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
		a.Warn("the store listens only on this machine, so this line works nowhere else; open the store with holdfast network invite NAME --merchant, and %s",
			InviteAgain(name))
	}
}

// Standing says in one line what has become of an invitation, and what is next.
func Standing(i invite.Invitation) string {
	name, arg := visible.Name(i.Name), shell.Quote(i.Name)
	switch {
	case i.State == invite.Verified && len(i.Answers) > 1:
		return name + " is verified; another key has answered the line too, and is not used"
	case i.State == invite.Verified:
		return name + " is verified"
	case i.Err != nil:
		return name + " may have answered; the nodes could not be asked"
	case i.State == invite.Answered:
		return name + " has accepted; call them, and run: holdfast guardian verify " + arg
	case i.State == invite.Contested:
		return fmt.Sprintf("%s: %d DIFFERENT KEYS have answered, and none is taken; call them, and run: holdfast guardian verify %s", name, len(i.Answers), arg)
	case i.State == invite.Expired:
		return name + " did not answer in time; to make a new line: holdfast guardian invite " + arg
	}
	return name + " has not answered yet; the line lasts until " + typed.FormatTime(i.Expires)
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
			return i, exit.WithHint(cli.Waiting{Err: errors.New(Standing(i))}, exit.Forbidden, "the guardian runs holdfast guardian accept CODE; then run this command again")
		case !Asks(a):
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
