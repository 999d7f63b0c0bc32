//go:build slow && unix

package nodeconfig

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/system/linkguard"
)

// The file is too long, so a read would fail in another way than a refusal does.
func TestWriteConfigReadsThroughNoForeignLink(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root makes what belongs to others")
	}
	dir, private := t.TempDir(), filepath.Join(t.TempDir(), "private")
	path := filepath.Join(dir, ConfigName)
	must(t, os.WriteFile(private, make([]byte, configLimit+1), 0o600))
	must(t, errors.Join(os.Symlink(private, path), os.Lchown(path, 12345, 12345)))
	if err := WriteConfig(dir, Config{}); !errors.Is(err, linkguard.ErrForeignLink) {
		t.Errorf("another user's link: %v", err)
	}
	must(t, errors.Join(os.Truncate(private, 0), os.Lchown(path, 0, 0)))
	must(t, WriteConfig(dir, Config{}))
}
