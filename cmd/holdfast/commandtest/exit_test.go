//go:build slow

package commandtest

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"syscall"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/dev/reference"
	"holdfast/p2p/poll"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/replica/lookup"
)

func TestExitCodeReference(t *testing.T) {
	table := reference.Head("code", "name", "class", "meaning")
	for _, e := range exit.All() {
		table += reference.Row(fmt.Sprint(e.Code), e.Name, cmp.Or(e.Class, "-"), e.Text)
	}
	reference.CheckPart(t, "exit-codes.md", "exit codes", table)
}

func TestExitsDiffer(t *testing.T) {
	codes, names := map[int]bool{}, map[string]bool{}
	for _, e := range exit.All() {
		if codes[e.Code] || names[e.Name] {
			t.Errorf("%d %s stands twice", e.Code, e.Name)
		}
		codes[e.Code], names[e.Name] = true, true
	}
}

// TestEveryCauseHasAHint: an error is two lines, what happened and what to do.
func TestEveryCauseHasAHint(t *testing.T) {
	for _, c := range exit.Causes() {
		if hint := c.Hint.String(); hint == "" || strings.HasSuffix(hint, ".") || strings.ToLower(hint[:1]) != hint[:1] {
			t.Errorf("%v: hint %q", c.Err, c.Hint)
		}
	}
}

func TestExplain(t *testing.T) {
	for _, c := range []struct {
		err  error
		want exit.Kind
	}{
		{fmt.Errorf("open vault: %w", local.ErrNoVault), exit.NoVault},
		{fmt.Errorf("x: %w", fmt.Errorf("y: %w", lookup.ErrWrongWords)), exit.WrongPhrase},
		{exit.Usagef("no"), exit.Usage},
		{fmt.Errorf("open index: %w", &fs.PathError{Op: "write", Path: "x", Err: syscall.ENOSPC}), exit.Full},
		{fmt.Errorf("open index: %w", &fs.PathError{Op: "open", Path: "x", Err: syscall.EACCES}), exit.Failed},
		{errors.New("anything else"), exit.Failed},
		{exit.InterruptedError{Err: errors.New("x")}, exit.Interrupted},
		{exit.WithHint(local.ErrNoVault, exit.Unread, "hint"), exit.Unread},
	} {
		if got := exit.Explain(c.err); got.Exit != c.want || got.Hint.String() == "" {
			t.Errorf("%v: exit %d, hint %q", c.err, got.Exit.Code, got.Hint)
		}
	}
}

// An interruption that leaves something going on says so.
func TestInterruptionWithHint(t *testing.T) {
	if got := exit.Explain(exit.InterruptedError{Err: exit.WithHint(errors.New("x"), exit.Failed, "it goes on")}); got.Exit != exit.Interrupted || got.Message != "interrupted" || got.Hint.String() != "it goes on" {
		t.Errorf("%+v", got)
	}
}

// TestErrorIsTwoLines, whatever its text.
func TestErrorIsTwoLines(t *testing.T) {
	var out, errs bytes.Buffer
	a := &cli.App{Out: &out, Err: &errs}
	if code := a.Fail(fmt.Errorf("one\ntwo: %w", local.ErrNoVault)); code != exit.NoVault.Code {
		t.Errorf("exit %d", code)
	}
	lines := strings.Split(strings.TrimSuffix(errs.String(), "\n"), "\n")
	if len(lines) != 2 || !strings.HasPrefix(lines[0], "error: ") || !strings.HasPrefix(lines[1], "hint: ") || out.Len() != 0 {
		t.Errorf("%q on standard error, %q on standard output", errs.String(), out.String())
	}
}

// The file is what shows a rollback, so no fork that a member alone can cause advises removing it.
func TestOnlyItsOwnForkNamesTheHeadsFile(t *testing.T) {
	for err, want := range map[error]bool{replica.ErrOtherHead: true, poll.ErrFork: false} {
		e := exit.Explain(fmt.Errorf("sync: %w", err))
		if e.Exit != exit.Integrity || strings.Contains(e.Hint.String(), "file `"+replica.RememberedName) != want {
			t.Errorf("%v: %+v", err, e)
		}
	}
}
