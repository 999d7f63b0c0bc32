package root_test

import (
	"path/filepath"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/root"
)

// A new name that could not be shown as it is, is not made.
func TestNewNamesArePlain(t *testing.T) {
	dir := t.TempDir()
	key := filepath.Join(dir, "key")
	for _, line := range [][]string{
		{"operator", "init", "--key", key, "--name", "a\x1b[2J"},
		{"node", "init", "--dir", dir, "--operator", key, "--capacity", "1GB", "--network", "n", "--zone", "a\u202eb"},
		{"node", "request", "--dir", dir, "--out", key, "--capacity", "1GB", "--network", "n", "--zone", "a\nb"},
		{"vault", "create", "shop", "--bootstrap", "/ip4/127.0.0.1/tcp/1/p2p/x", "--device", "a\u200bb"},
		{"vault", "join", "--request", key, "--device", "a\tb"},
	} {
		a, _, stderr := clitest.New()
		if code := root.Execute(t.Context(), line, a); code == 0 || !strings.Contains(stderr.String(), `"a\`) && !strings.Contains(stderr.String(), "name") {
			t.Errorf("%q: %d, %s", line, code, stderr)
		}
		if list, err := filepath.Glob(filepath.Join(dir, "*")); err != nil || len(list) > 0 {
			t.Fatalf("%q left %v, %v", line, list, err)
		}
	}
}
