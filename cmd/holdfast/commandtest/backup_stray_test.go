//go:build slow

package commandtest

import (
	"io"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/root"
)

func TestStrayFlagsAreNamed(t *testing.T) {
	const backup = "backup --stdin-name x --from-command " // the program does not exist, so no vault is opened
	for _, c := range []struct {
		line, want string
		code       int
	}{
		{backup + "no-dump --host db shop", "warning: --host went to holdfast and not to no-dump;", exit.Usage.Code},
		{"-qq " + backup + "--tag a no-dump --host=db --force -- shop", "warning: --host, --force went", exit.Usage.Code},
		{backup + "no-dump -qq -n public", "error: -q/--quiet, -n/--dry-run went", exit.Usage.Code},
		{backup + "no-dump -h db", "-h/--help went to holdfast and not to no-dump, so no backup is made", exit.Usage.Code},
		{backup + "no-dump --help", "warning: -h/--help went", 0},
		{backup + "--host web -- no-dump --host db", "", exit.Usage.Code},
		{backup + "--host web no-dump shop", "", exit.Usage.Code},
		{"backup --stdin-name x no-dump -h db", "so no backup is made", exit.Usage.Code},
		{backup + "no-dump -p 5433 shop", "so no backup is made", exit.Usage.Code},
		{"backup --stdin-from-command no-dump -x shop", "so no backup is made", exit.Usage.Code},
		{backup + "-h", "", 0},
		{"backup folder --host web -h", "", 0},
	} {
		var said strings.Builder
		code := root.Execute(t.Context(), strings.Fields(c.line), &cli.App{Out: io.Discard, Err: &said})
		if got := said.String(); code != c.code || !strings.Contains(got, c.want) || c.want == "" && strings.Contains(got, "warning") {
			t.Errorf("%s: exit %d, %q", c.line, code, got)
		}
	}
}
