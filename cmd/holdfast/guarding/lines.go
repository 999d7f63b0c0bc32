package guarding

import (
	"context"
	"errors"
	"strings"
	"time"

	"holdfast/app/invite"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/network/mailbox"
)

// Machine returns this machine's side of invitations and recoveries.
func Machine(a *cli.App) (invite.Machine, error) {
	h, err := cli.Home()
	return invite.Machine{Home: h, Options: a.Options()}, err
}

// Explain adds the exit code and the hint to an error about a line. NewLine says how to get another one.
func Explain(err error, newLine remedy.Remedy) error {
	if kind := (invitation.KindError{}); errors.As(err, &kind) {
		return exit.WithRemedy(err, exit.Usage, commandFor(kind.Got))
	}
	for _, c := range []struct {
		err  error
		kind exit.Kind
		hint remedy.Remedy
	}{
		{invitation.ErrNone, exit.Usage, remedy.Stepf("give the line that was sent to you, or a file that holds it")},
		{invitation.ErrMistyped, exit.Usage, remedy.Stepf("if the line was wrapped, put all of it in quotes, or save the message as a file and name that file")},
		{invitation.ErrSeveral, exit.Usage, remedy.Stepf("copy only one line")},
		{invitation.ErrVersion, exit.Config, remedy.Stepf("install the version of holdfast that the sender runs, and use the same line")},
		{invitation.ErrUsed, exit.NoRight, remedy.Stepf("another person may have read the line; %v", newLine)},
		{invite.ErrRecovered, exit.Usage, remedy.Stepf("to get the files, run %v; if the vault is no longer here, %v", remedy.Command{"restore", "latest", "--target", "DIR"}, newLine)},
		{mailbox.ErrSlotFull, exit.NoRight, newLine},
		{invitation.ErrExpired, exit.NoRight, newLine},
		{invite.ErrUnknown, exit.NoRight, newLine},
		{invite.ErrWithdrawn, exit.NoRight, newLine},
		{invite.ErrWords, exit.NoRight, remedy.Stepf("have the words read out again; if they still differ, another person has answered: %v", newLine)},
		{invite.ErrNoAnswer, exit.Forbidden, remedy.Stepf("run the same command again when the other person has used the line")},
		{invite.ErrNotInvited, exit.Usage, remedy.Stepf("%v lists the names", remedy.Command{"guardian", "invitations"})},
		{invite.ErrUnverified, exit.Usage, remedy.Stepf("when the guardian has accepted, call them and run %v", remedy.Command{"guardian", "verify", "NAME"})},
		{invite.ErrUnnoted, exit.Usage, remedy.Stepf("invite that guardian again with %v, which keeps their key; or give every guardian's .pub file with --guardian",
			remedy.Command{"guardian", "invite", "NAME"})},
		{invite.ErrNoNetwork, exit.Usage, remedy.Stepf("add --bootstrap ADDR, or join a network first")},
		{invite.ErrDamaged, exit.Config, remedy.Stepf("remove that file; then %v", newLine)},
		{mailbox.ErrOld, exit.Network, remedy.Stepf("ask the operators to upgrade holdfast; until then, use files: %v, or %v",
			remedy.Command{"guardian", "init", "--key", "FILE"}, remedy.Command{"guardian", "share", "show"})},
		{mailbox.ErrLife, exit.Clock, remedy.Stepf("correct this machine's clock, and run the same command again")},
		{mailbox.ErrFull, exit.Full, remedy.Stepf("try again from another internet connection, or ask an operator to empty the node's folder mailbox")},
		{mailbox.ErrStorage, exit.Full, remedy.Stepf("ask the operators to free space, and run the same command again")},
	} {
		if errors.Is(err, c.err) {
			return exit.WithRemedy(err, c.kind, c.hint)
		}
	}
	return exit.Unreadable(err)
}

func commandFor(kind invitation.Kind) remedy.Remedy {
	switch kind {
	case invitation.Guardian:
		return remedy.Stepf("to become a guardian, run %v", remedy.Command{"guardian", "accept", "CODE"})
	case invitation.Recovery:
		return remedy.Stepf("on the machine that is to get the data, run %v", remedy.Command{"recover", "--guardian", "LINE"})
	case invitation.Operator, invitation.Merchant:
		return remedy.Stepf("to join that network, run %v", remedy.Command{"network", "join", "CODE"})
	case invitation.Address:
		return remedy.Stepf("run %v; for a recovery, give the line with --bootstrap", remedy.Command{"network", "mend", "LINE"})
	}
	return remedy.Stepf("install the version of holdfast that the sender runs")
}

// Asks reports whether a person can be asked, and kept waiting.
func Asks(a *cli.App) bool { return a.IsInteractive() }

const pollEvery = 3 * time.Second

// Pause waits between two looks into the mailboxes.
func Pause(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return exit.InterruptedError{Err: ctx.Err()}
	case <-time.After(pollEvery):
		return nil
	}
}

// WarnOfNodes says what may keep a line from working.
func WarnOfNodes(a *cli.App, p invite.Progress) {
	if p.Old > 0 {
		a.Warn("holdfast is too old for a mailbox on %s, so this line uses %d others; ask the operators to upgrade", prose.Plural(p.Old, "node"), p.Nodes)
	}
	if p.Silent > 0 && p.State != invite.Verified {
		a.Warn("%d of the line's %d nodes could not be read, so an answer may be missing", p.Silent, p.Nodes)
	}
}

var errUnconfirmed = errors.New("the words were not confirmed, so nothing was done")

// ConfirmedWords has a person compare words by telephone. Of several answers it shows none: the words
// that were heard must be typed.
func ConfirmedWords(ctx context.Context, a *cli.App, answers []invite.Words, question string) (invite.Words, error) {
	if len(answers) == 1 {
		cli.Writef(a.Err, "\n    %s\n\n", answers[0])
		said, err := a.AskLine(ctx, question)
		if err != nil || strings.EqualFold(said, "yes") {
			return answers[0], err
		}
	} else {
		cli.Writef(a.Err, "This line has %d answers, so another person has read it too.\n", len(answers))
		said, err := a.AskLine(ctx, "Type the ten words that you hear, or press Enter to stop:")
		if err != nil || said != "" {
			return invite.Words(said), err
		}
	}
	return "", exit.WithHint(errUnconfirmed, exit.Failed, "run the same command again when you have the other person on the telephone")
}
