package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// fakeProgram logs its calls, and joins with the invitation "good code" alone.
const fakeProgram = `#!/bin/sh
echo "$*${HOLDFAST_INVITATION:+ LEAKED}" >>"$HOLDFAST_HOME/calls"
if [ "$1 $2" = "network join" ]; then
	[ "$(cat)" = "good code" ] || exit 64
	mkdir "$HOLDFAST_NODE" && : >"$HOLDFAST_NODE/node.toml"
fi
`

// entryPoint returns the command that a container runs, with the program in bin and its volume at data.
func entryPoint(t *testing.T, bin, data, invitation, offer string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), "/bin/sh", append([]string{"../../../docs/ops/docker/entrypoint.sh"}, args...)...)
	cmd.Env = []string{
		"PATH=" + bin + ":" + os.Getenv("PATH"), "HOLDFAST_HOME=" + data, "HOLDFAST_NODE=" + filepath.Join(data, "node"),
		"HOLDFAST_INVITATION=" + invitation, "HOLDFAST_OFFER=" + offer,
	}
	return cmd
}

func TestEntryPointJoinsOnce(t *testing.T) {
	bin, data := t.TempDir(), t.TempDir()
	put(t, filepath.Join(bin, "holdfast"), fakeProgram)
	const join = "network join - --offer 500 GB --no-service\n"
	for _, c := range []struct {
		invitation, offer, args, calls, says string
		code                                 int
	}{
		{"", "500 GB", "", "", "HOLDFAST_INVITATION", 64},
		{"good code", "", "", "", "HOLDFAST_OFFER", 64},
		{"good code", "500 GB", "node status", "node status\n", "", 0},
		{"bad code", "500 GB", "", join, "", 64},
		{"good code", "500 GB", "", join + "node run\n", "", 0},
		{"good code", "500 GB", "", "node run\n", "", 0},
		{"", "", "", "node run\n", "", 0},
	} {
		put(t, filepath.Join(data, "calls"), "")
		cmd := entryPoint(t, bin, data, c.invitation, c.offer, strings.Fields(c.args)...)
		out, err := cmd.CombinedOutput()
		if calls := get(filepath.Join(data, "calls")); calls != c.calls || cmd.ProcessState.ExitCode() != c.code || !strings.Contains(string(out), c.says) {
			t.Errorf("%+v: calls %q, %v: %s", c, calls, err, out)
		}
	}
}
