package root

import (
	"context"
	"io"
	"os"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/carrycmd"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/vault/backuprun"
	"holdfast/vault/carry/restic"
)

// Without a vault, a line that was understood ends with exit code 10.
func TestResticFlagsAreTakenNamedOrRefused(t *testing.T) {
	t.Setenv(cli.EnvHome, t.TempDir())
	t.Setenv("RESTIC_HOST", "")
	for _, c := range []struct {
		line, said string
		code       int
	}{
		{"--no-lock -r backup -p file -v snapshots -c --last", "backup", 10},
		{"backup . --compression auto --with-atime=false --no-cache --verbose=1", "", 10},
		{"backup . --compression max", "warning: --compression has no effect", 10},
		{"backup . --skip-if-unchanged", "warning: --skip-if-unchanged has no effect", 10},
		{"backup . --ignore-inode", "warning: --ignore-inode has no effect", 10},
		{"check -H web", "warning: --host has no effect", 10},
		{"backup . --time 2020-01-01", "--time is not supported", 64},
		{"backup . --with-atime --compat restic", "--with-atime is not supported", 1},
		{"backup . --stdin-filename a", "needs --stdin", 64},
		{"backup . -r /srv/repo", "name of a vault", 10},
		{"backup . -r a --vault b", "only one of", 64},
		{"backup . --limit-upload 500", "too low", 64},
		{"backup . --limit-upload 500 --compat restic", "", 10},
		{"backup --files-from-raw compat_flags.go", "zero byte", 64},
		{"restore latest -t out --exclude-xattr user.*", "not supported", 64},
		{"restore latest -t out --include-file -", "holds no pattern", 64},
		{"snapshots -g colour", "use host, paths or tags", 64},
		{"snapshots --compat borg", "use restic or none", 64},
		{"find --blob 0123", "--blob is not supported", 64},
		{"find --tree 0123", "--tree is not supported", 64},
		{"find --pack 0123", "--pack is not supported", 64},
		{"check --audit latest", "takes no snapshots", 64},
		{"snapshots --host=", "is empty", 64},
		{"snapshots --host= --compat restic", "", 10},
		{"forget -l 1 --host= --compat restic", "is empty", 64},
		{"-v", "", 0},
	} {
		var out strings.Builder
		code := Execute(t.Context(), strings.Fields(c.line), &cli.App{In: strings.NewReader(""), Out: io.Discard, Err: &out})
		if got := out.String(); code != c.code || !strings.Contains(got, c.said) || strings.Contains(got, "warning") != strings.Contains(c.said, "warning") {
			t.Errorf("%s: exit %d, %q", c.line, code, got)
		}
	}
}

func TestInterruptedResticImportSaysWhatIsKept(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	tally := carrycmd.ImportTally{States: map[restic.State]int{restic.Imported: 4}}
	if e := exit.Explain(exit.InterruptedError{Err: tally.CutShort(ctx, &backuprun.Interrupted{})}); e.Exit != exit.Interrupted || !strings.HasPrefix(e.Hint.String(), "4 snapshots imported") {
		t.Errorf("%+v", e)
	}
}

func TestResticPasswordSources(t *testing.T) {
	file := t.TempDir() + "/password"
	if err := os.WriteFile(file, []byte("\ufefffil\xe9\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("RESTIC_PASSWORD_COMMAND", "")
	t.Setenv("RESTIC_PASSWORD", " variable ")
	for _, c := range []struct {
		flags         carrycmd.ResticLogin
		envFile, want string
	}{
		{carrycmd.ResticLogin{}, "", " variable "}, {carrycmd.ResticLogin{}, file, "fil\xe9"}, {carrycmd.ResticLogin{File: file}, "", "fil\xe9"},
		{carrycmd.ResticLogin{Command: "echo command"}, file, "command"}, {carrycmd.ResticLogin{None: true}, file, ""},
	} {
		t.Setenv("RESTIC_PASSWORD_FILE", c.envFile)
		if got, err := carrycmd.ResticPassword(t.Context(), new(cli.App), c.flags); err != nil || got != c.want {
			t.Errorf("%+v: %q, %v", c, got, err)
		}
	}
}
