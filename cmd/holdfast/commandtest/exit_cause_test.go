//go:build slow

package commandtest

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health/healthtest"
	"holdfast/internal/plain"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p"
	"holdfast/p2p/denial"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/charters"
	"holdfast/vault/object"
)

// shown returns what a command prints of an error.
func shown(err error) string {
	var errs bytes.Buffer
	(&cli.App{Out: &errs, Err: &errs}).Fail(err)
	return errs.String()
}

func fromNode(err error) error {
	return &rpc.PeerError{Peer: ledgertest.Key("node").Public(), Verb: "range", Err: err}
}

func refusedWith(err error) error { return fromNode(&rpc.Refusal{Err: err}) }

func wantAll(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing in: %s", part, text)
		}
	}
}

func TestAnUnknownErrorIsShownWhole(t *testing.T) {
	text := "hook failed: the ledger of club members is locked: " + strings.Repeat("zone 7 ", 100) + "is busy"
	wantAll(t, shown(errors.New(text)), text)
	wantAll(t, shown(fmt.Errorf("open %s: the cause", strings.Repeat("deep/", 1000))), "open deep/", ": the cause")
}

func TestLostDataKeepsEveryCause(t *testing.T) {
	causes := errors.Join(
		fmt.Errorf("shard 0: %w", fromNode(shardrpc.ErrLied)),
		fmt.Errorf("shard 1: %w", refusedWith(shardrpc.ErrNotFound)),
		fmt.Errorf("shard 2: %w", fromNode(p2p.ErrUnreachable)),
		fmt.Errorf("open the cache: %w", errors.New("a new cause")))
	segment := &object.ShortageError{Verdict: object.ErrLost, Where: "segment 2", Causes: []error{causes}}
	lost := &object.ShortageError{Verdict: object.ErrUnreadable, Where: "chunk 1", Causes: []error{segment}}
	wantAll(t, shown(fmt.Errorf("restore club members: %w", lost)), "restore club members: "+object.ErrLost.Error(),
		"a piece is damaged", "a piece is missing", "out of reach", "open the cache: a new cause")
	var verbose bytes.Buffer
	(&cli.App{Err: &verbose, Verbose: 1}).Fail(lost)
	wantAll(t, verbose.String(), "details: chunk 1", "segment 2", "shard 0", "shard 1")
	var warning bytes.Buffer
	(&cli.App{Err: &warning}).Warn("a.txt: %v", lost)
	if text := shown(lost) + warning.String(); plain.Find(text) != "" {
		t.Error(text)
	}
}

func answersOf(errs ...error) (all []poll.Answer[int]) {
	for i, err := range errs {
		all = append(all, poll.Answer[int]{Member: ledger.Member{Name: fmt.Sprint("op-", i)}, Err: err})
	}
	return all
}

func TestANodeThatRefusesIsNotDown(t *testing.T) {
	for cause, reason := range map[error]string{
		ledgerrpc.ErrForgotten: "lost its votes", ledgerrpc.ErrPaused: "disk is missing", ledgerrpc.ErrUnknownVault: "does not know the vault",
		rpc.ErrBusy: "is busy", rpc.ErrInternal: "internal error",
	} {
		answers := answersOf(refusedWith(cause), refusedWith(cause))
		f := healthtest.Healthy()
		f.Standing.Miss("op-1", answers[0].Err)
		texts := []string{cli.NewestFound(poll.Turnout(answers)), cli.PlainlyNewest(poll.Turnout(answers)), fmt.Sprint(f.Concerns())}
		for _, err := range []error{denial.Wrap(poll.ErrNetwork, poll.NoneAnswers(answers)), poll.Turnout(answers).Enough(), poll.TooFew(answers, 0, 2)} {
			if texts = append(texts, shown(err)); exit.Explain(err).Exit != exit.Network {
				t.Errorf("%v: %v", err, exit.Explain(err).Exit)
			}
		}
		for _, text := range texts {
			wantAll(t, text, reason)
			for _, wrong := range []string{"out of reach", "connection", "answered", "not answer", "are up"} {
				if strings.Contains(text, wrong) {
					t.Errorf("%q in: %s", wrong, text)
				}
			}
		}
	}
}

// A vault is given up only if every member says that its votes are lost.
func TestSilenceAndRefusalAreToldApart(t *testing.T) {
	none := func(errs ...error) string {
		return shown(denial.Wrap(poll.ErrNetwork, poll.NoneAnswers(answersOf(errs...))))
	}
	down, forgot := fromNode(p2p.ErrUnreachable), refusedWith(ledgerrpc.ErrForgotten)
	wantAll(t, none(down, down), "out of reach", "connection")
	wantAll(t, none(forgot, forgot), "recover --offline", "new vault")
	wantAll(t, none(down, forgot), "no answer from op-0", "op-1 answers but refuses", denial.HintAsk().String())
}

func TestExpiryIsAdvisedOnlyWhereItCanPass(t *testing.T) {
	var ch ledger.Charter
	wantAll(t, charters.TurnOnExpiry(ch).String(), "needs guardians", "vault move --expiry-after")
	ch.Guardians = []ledger.Guardian{{Name: "Anna"}}
	wantAll(t, charters.TurnOnExpiry(ch).String(), "vault change --expiry-after")
}
