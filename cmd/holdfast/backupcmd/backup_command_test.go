//go:build slow

package backupcmd

import (
	"io"
	"os/exec"
	"testing"

	"holdfast/cmd/holdfast/backupflags"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/vault/backuprun"
)

// A dump does not begin before it is read: databases give up one that waits for another backup.
func TestCommandWaitsForItsReader(t *testing.T) {
	if _, err := exec.LookPath("echo"); err != nil {
		t.Skip(err)
	}
	f := backupflags.Settings{StdinName: "dump", Command: true, Args: []string{"echo", "rows"}}
	b, stop, err := streamConfig(t.Context(), (&cli.App{Err: io.Discard}), backuprun.Backup{}, f)
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	s, ok := b.Stream.(*commandStream)
	if !ok || s.cmd.Process != nil {
		t.Errorf("the command runs before anything is read (%T)", b.Stream)
	}
	if text, err := io.ReadAll(b.Stream); err != nil || string(text) != "rows\n" {
		t.Errorf("%q, %v", text, err)
	}
	f.Args = []string{"no such command"}
	if _, _, err := streamConfig(t.Context(), (&cli.App{}), backuprun.Backup{}, f); exit.Explain(err).Exit != exit.Usage {
		t.Error(err)
	}
}

// What is named beside a stream would not be stored, and nothing would say so.
func TestStreamIsStoredAlone(t *testing.T) {
	for _, c := range []struct {
		args []string
		f    backupflags.Settings
	}{
		{[]string{"/srv/shop"}, backupflags.Settings{StdinName: "dump"}},
		{nil, backupflags.Settings{StdinName: "dump", FilesFrom: []string{"list"}}},
		{[]string{"echo", "rows"}, backupflags.Settings{StdinName: "dump", Command: true, FilesFrom: []string{"list"}}},
	} {
		c.f.Args = c.args
		if _, _, err := backupConfig(t.Context(), (&cli.App{Err: io.Discard}), c.f); err == nil || exit.Explain(err).Exit != exit.Usage {
			t.Errorf("%q %+v: %v", c.args, c.f, err)
		}
	}
}
