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
	f := backupflags.BackupFlags{StdinName: "dump", Command: true}
	b, stop, err := streamConfig(t.Context(), (&cli.App{Err: io.Discard}), backuprun.Backup{}, []string{"echo", "rows"}, f)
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
	if _, _, err := streamConfig(t.Context(), (&cli.App{}), backuprun.Backup{}, []string{"no such command"}, f); exit.Explain(err).Exit != exit.Usage {
		t.Error(err)
	}
}

// What is named beside a stream would not be stored, and nothing would say so.
func TestStreamIsStoredAlone(t *testing.T) {
	for _, c := range []struct {
		args []string
		f    backupflags.BackupFlags
	}{
		{[]string{"/srv/shop"}, backupflags.BackupFlags{StdinName: "dump"}},
		{nil, backupflags.BackupFlags{StdinName: "dump", FilesFrom: []string{"list"}}},
		{[]string{"echo", "rows"}, backupflags.BackupFlags{StdinName: "dump", Command: true, FilesFrom: []string{"list"}}},
	} {
		if _, _, err := backupConfig(t.Context(), (&cli.App{Err: io.Discard}), c.args, c.f); err == nil || exit.Explain(err).Exit != exit.Usage {
			t.Errorf("%q %+v: %v", c.args, c.f, err)
		}
	}
}
