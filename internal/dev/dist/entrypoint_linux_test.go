package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/vault/local"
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

func TestEntryPointGivesAGatewayItsKeys(t *testing.T) {
	bin, data, secret := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "keys")
	put(t, filepath.Join(bin, "holdfast"), fakeProgram)
	home := local.Home{Dir: data}
	serve := func(code int, says string) {
		t.Helper()
		put(t, filepath.Join(data, "calls"), "")
		cmd := entryPoint(t, bin, data, "", "", "serve", "s3")
		cmd.Env = append(cmd.Env, "HOLDFAST_S3_KEYS="+secret)
		out, err := cmd.CombinedOutput()
		served := get(filepath.Join(data, "calls")) == "serve s3\n"
		if served != (code == 0) || cmd.ProcessState.ExitCode() != code || !strings.Contains(string(out), says) {
			t.Errorf("want %d and %q; served is %v, %v: %s", code, says, served, err, out)
		}
	}
	serve(64, "cannot be read")
	put(t, secret, "first")
	serve(64, "vault join")
	put(t, home.KeyFile("shop"), "")
	put(t, home.AccessKeyFile("shop"), "made by hand")
	serve(64, "already has access keys")
	if err := os.Remove(home.AccessKeyFile("shop")); err != nil {
		t.Fatal(err)
	}
	serve(0, "")
	serve(0, "")
	if put(t, secret, "second"); get(home.AccessKeyFile("shop")) != "second" {
		t.Error("the gateway's keys do not follow the secret")
	}
	put(t, home.KeyFile("other"), "")
	serve(64, "2 vaults")
}
