//go:build slow

package commandtest

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/vault/jobs"
)

func TestAfterHookOutlivesTheReaderOfItsOutput(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs sh and SIGPIPE")
	}
	// The damaged record makes the run print a warning.
	dir := t.TempDir()
	const job = "[jobs.shop]\npaths = '.'\nbefore = 'false'\nafter = 'echo starting; touch started'"
	r, w, err := os.Pipe()
	if err := errors.Join(err, r.Close(), os.Chmod(dir, 0o700), os.WriteFile(filepath.Join(dir, jobs.FileName), []byte(job), 0o600),
		os.MkdirAll(filepath.Join(dir, "jobs", "shop", "runs.json"), 0o700)); err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	c := exec.CommandContext(t.Context(), "holdfast", "run", "shop")
	c.Env, c.Stdout, c.Stderr = append(os.Environ(), cli.EnvHome+"="+dir, unattended.EnvConfig+"="), w, w
	ended := c.Run()
	if _, err := os.Stat(filepath.Join(dir, "started")); err != nil {
		t.Errorf("the after hook did not end: %v; the run: %v", err, ended)
	}
}
