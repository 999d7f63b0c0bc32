//go:build slow

package commandtest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/backupcmd"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/progress"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/ident"
	"holdfast/snapshot"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/object"
	"holdfast/vault/replica/history"
)

// What is said after an interruption is true whether a checkpoint was made or not.
func TestExplainInterruptedBackup(t *testing.T) {
	id := ident.SumDagCBOR([]byte("entry"))
	for _, c := range []struct {
		i             backuprun.Interrupted
		message, hint string
	}{
		{backuprun.Interrupted{Err: context.Canceled}, "before a checkpoint was made", "run the same command again"},
		{backuprun.Interrupted{Err: context.Canceled, Last: id, Kept: true}, "checkpoint " + id.Hex()[:8] + " keeps what was placed", "the same command continues"},
		{backuprun.Interrupted{Err: context.Canceled, Last: id}, "keeps what was sent before it", "the same command continues"},
	} {
		got := exit.Explain(exit.InterruptedError{Err: exit.Checkpointed{Err: fmt.Errorf("x: %w", &c.i), Last: id.Hex()[:8]}})
		if got.Exit != exit.Interrupted || !strings.Contains(got.Message, c.message) || !strings.Contains(got.Hint.String(), c.hint) {
			t.Errorf("%+v: %+v", c.i, got)
		}
	}
}

// An error after checkpoints does not say that nothing was saved.
func TestExplainWithCheckpoint(t *testing.T) {
	for err, want := range map[error]exit.Kind{
		object.ErrTooFewHolders: exit.Network, errors.New("anything else"): exit.Failed, exit.ErrCommand: exit.Failed,
	} {
		got := exit.Explain(exit.Checkpointed{Err: err, Last: "5d21a0f9"})
		if got.Exit != want || !strings.Contains(got.Hint.String(), "checkpoint 5d21a0f9 is kept") || strings.Contains(got.Hint.String(), "nothing was saved") {
			t.Errorf("%v: %+v", err, got)
		}
	}
}

// A checkpoint is marked in the list, for people and for programs.
func TestPartialIsMarked(t *testing.T) {
	s := catalog.Snapshot{Link: history.Link{CID: ident.SumDagCBOR([]byte("entry"))}, Open: true, Info: snapshot.Snapshot{Host: "web-01", Paths: [][]byte{[]byte("/srv")}}}
	for _, partial := range []bool{false, true} {
		s.Info.Partial = partial
		for _, json := range []bool{false, true} {
			var out bytes.Buffer
			a := &cli.App{Out: &out, Err: &out, JSON: json}
			snaps.PrintSnapshot(a, s)
			mark := "  partial\n"
			if json {
				mark = `"partial":true`
			}
			if strings.Contains(out.String(), mark) != partial {
				t.Errorf("partial %v: %q", partial, out.String())
			}
		}
	}
}

// A checkpoint is told of above the bars, and in JSON on a line of its own.
func TestCheckpointIsTold(t *testing.T) {
	s := catalog.Snapshot{Link: history.Link{CID: ident.SumDagCBOR([]byte("entry"))}, Open: true}
	for _, json := range []bool{false, true} {
		var out bytes.Buffer
		a := &cli.App{Out: &out, Err: &out, JSON: json}
		var b backuprun.Backup
		c := backupcmd.WatchCheckpoints(a, &b, &progress.Bar{App: a})
		b.Continues(s)
		b.Checkpoint(s)
		if n := strings.Count(out.String(), s.ID()[:8]); n < 2 || strings.Count(out.String(), "\n") != 2 || strings.Contains(out.String(), "message_type") != json {
			t.Errorf("%q", out.String())
		}
		if err := c.Explain(exit.ErrCommand); !strings.Contains(exit.Explain(err).Hint.String(), s.ID()[:8]) {
			t.Errorf("%v", exit.Explain(err))
		}
	}
}
