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
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/network/mailbox"
)

// Machine returns this machine's side of invitations and recoveries.
func Machine(a *cli.App) (invite.Machine, error) {
	h, err := cli.Home()
	return invite.Machine{Home: h, Options: a.Options()}, err
}

// Explain adds the exit code and the hint to an error about a line. NewLine says how to get another one.
func Explain(err error, newLine string) error {
	if kind := (invitation.KindError{}); errors.As(err, &kind) {
		return exit.WithHint(err, exit.Usage, commandFor(kind.Got))
	}
	for _, c := range []struct {
		err  error
		kind exit.Kind
		hint string
	}{
		{invitation.ErrNone, exit.Usage, "give the line that was sent to you, or a file that holds it"},
		{invitation.ErrMistyped, exit.Usage, "if the line was wrapped, put all of it in quotes, or save the message as a file and name that file"},
		{invitation.ErrSeveral, exit.Usage, "copy only one line"},
		{invitation.ErrVersion, exit.Config, "install the version of holdfast that the sender runs, and use the same line"},
		{invitation.ErrUsed, exit.NoRight, "another person may have read the line; " + newLine},
		{invite.ErrRecovered, exit.Usage, "to get the files, run holdfast restore latest --target DIR; if the vault is no longer here, " + newLine},
		{mailbox.ErrSlotFull, exit.NoRight, newLine},
		{invitation.ErrExpired, exit.NoRight, newLine},
		{invite.ErrUnknown, exit.NoRight, newLine},
		{invite.ErrWithdrawn, exit.NoRight, newLine},
		{invite.ErrWords, exit.NoRight, "have the words read out again; if they still differ, another person has answered: " + newLine},
		{invite.ErrNoAnswer, exit.Forbidden, "run the same command again when the other person has used the line"},
		{invite.ErrNotInvited, exit.Usage, "holdfast guardian invitations lists the names"},
		{invite.ErrUnverified, exit.Usage, "when the guardian has accepted, call them and run holdfast guardian verify NAME"},
		{invite.ErrUnnoted, exit.Usage, "invite that guardian again with holdfast guardian invite NAME, which keeps their key; or give every guardian's .pub file with --guardian"},
		{invite.ErrNoNetwork, exit.Usage, "add --bootstrap ADDR, or join a network first"},
		{invite.ErrDamaged, exit.Config, "remove that file; then " + newLine},
		{mailbox.ErrOld, exit.Network, "ask the operators to upgrade holdfast; until then, use files: holdfast guardian init --key FILE, or holdfast guardian share show"},
		{mailbox.ErrLife, exit.Clock, "correct this machine's clock, and run the same command again"},
		{mailbox.ErrFull, exit.Full, "try again from another internet connection, or ask an operator to empty the node's folder mailbox"},
		{mailbox.ErrStorage, exit.Full, "ask the operators to free space, and run the same command again"},
	} {
		if errors.Is(err, c.err) {
			return exit.WithHint(err, c.kind, c.hint)
		}
	}
	return exit.Unreadable(err)
}

func commandFor(kind invitation.Kind) string {
	switch kind {
	case invitation.Guardian:
		return "to become a guardian, run holdfast guardian accept CODE"
	case invitation.Recovery:
		return "on the machine that is to get the data, run holdfast recover --guardian LINE"
	case invitation.Operator, invitation.Merchant:
		return "to join that network, run holdfast network join CODE"
	case invitation.Address:
		return "run holdfast network mend LINE; for a recovery, give the line with --bootstrap"
	}
	return "install the version of holdfast that the sender runs"
}

// Asks reports whether a person can be asked, and kept waiting.
func Asks(a *cli.App) bool { return !a.JSON && a.CanAsk() }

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
