//go:build slow

package statuscmd

import (
	"os"
	"path/filepath"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
)

// A status that fails leaves no "safe" in the metrics, and keeps the figures on which other alerts rest.
func TestFailedStatusRetractsSafe(t *testing.T) {
	t.Setenv(cli.EnvHome, t.TempDir())
	t.Setenv(cli.EnvCache, t.TempDir())
	const before = "# HELP holdfast_source_due_timestamp_seconds Due.\n# TYPE holdfast_source_due_timestamp_seconds gauge\n" +
		"holdfast_source_due_timestamp_seconds{} 1772456400\n" +
		"# HELP holdfast_status_safe Safe.\n# TYPE holdfast_status_safe gauge\nholdfast_status_safe{vault=\"shop\"} "
	path := filepath.Join(t.TempDir(), "status.prom")
	if err := os.WriteFile(path, []byte(before+"1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	a, _, _ := clitest.New()
	if runStatus(t.Context(), a, false, false, path) == nil {
		t.Fatal("a status without a vault succeeds")
	}
	if got, err := os.ReadFile(path); string(got) != before+"0\n" {
		t.Errorf("%s%v", got, err)
	}
}
