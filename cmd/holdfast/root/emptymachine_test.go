package root

import (
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
)

func TestErrorsOnAnEmptyMachineNameSetup(t *testing.T) {
	t.Setenv(cli.EnvHome, t.TempDir())
	t.Setenv(cli.EnvCache, t.TempDir())
	for _, line := range []string{
		"status", "backup", "snapshots --json", "config check", "run nightly", "vault create x", "watch --once", "node status",
		"network status", "network invite anna", "guardian list", "release list", "bucket list", "vault paper", "init", "nonsense", "recover",
	} {
		a, _, errs := clitest.New()
		code := Execute(t.Context(), strings.Fields(line), a)
		if code == 0 || strings.Contains(errs.String(), "holdfast setup") == (line == "recover") {
			t.Errorf("%s: exit code %d, %s", line, code, errs)
		}
	}
}
