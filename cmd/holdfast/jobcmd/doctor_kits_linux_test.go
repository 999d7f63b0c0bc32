//go:build slow

package jobcmd

import (
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/system/mounts"
	"holdfast/vault/local"
)

func TestNoHintDeletesAKitOnAnotherDisk(t *testing.T) {
	h := local.Home{Dir: t.TempDir()}
	stick := "/dev/shm"
	if mounts.Shared(h.Dir, stick) {
		stick = "/var/tmp"
	}
	for dir, removes := range map[string]bool{h.Dir: true, stick: false} {
		if hint := kitHint(h, filepath.Join(dir, "kit.txt")); strings.Contains(hint, "rm ") != removes {
			t.Errorf("%s: %s", dir, hint)
		}
	}
}
