//go:build slow

package watchcmd

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/spf13/cobra"
)

func TestTimerRunsTheSameCommand(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "anna's shop; old")
	if err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(filepath.Join(dir, "check"), nil, 0o700)); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	const typed = "./check 'a; b'"
	if timed := fromHere(typed); timed == typed || withoutFolder(timed) != typed {
		t.Errorf("%q becomes %q, then %q", typed, timed, withoutFolder(timed))
	}
}

func TestRestoredFolderIsPartOfTheCommand(t *testing.T) {
	const typed = `cd "$HOLDFAST_DRILL_DIR"/db1; check`
	f := drillFlags{sample: 1, scratch: "scratch", limit: time.Hour, command: "cd /home/anna; " + typed}
	if p, err := drillPlan(new(cobra.Command), &f, "schedule"); err != nil || p.Check != typed || p.FormerCheck != "check" {
		t.Errorf("%q counts as %q, formerly as %q: %v", typed, p.Check, p.FormerCheck, err)
	}
}
