//go:build slow

package recovercmd

import (
	"os"
	"strings"
	"testing"
)

func TestCommandForAnEarlierSnapshotKeepsAFilesPath(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("copy", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for target, isKept := range map[string]bool{"orders.csv": true, "copy": true, "back": false} {
		command := commandFor([]string{"recover", "--snapshot", "latest:/shop/orders.csv", "--target", target}, "9e07c1aa")
		if strings.HasSuffix(command, " --target "+target) != isKept {
			t.Error(command)
		}
	}
}
