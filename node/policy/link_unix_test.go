//go:build slow && unix

package policy

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/system/linkguard"
)

func TestAllowancesAreRewrittenFromNoForeignLink(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root makes what belongs to others")
	}
	path, private := filepath.Join(t.TempDir(), allowName), filepath.Join(t.TempDir(), "private")
	must(t, os.WriteFile(private, []byte("# only for root\n"), 0o600))
	must(t, errors.Join(os.Symlink(private, path), os.Lchown(path, 12345, 12345)))
	if _, err := readAllowancesWith(readToRewrite, path); !errors.Is(err, linkguard.ErrForeignLink) {
		t.Errorf("to rewrite it: %v", err)
	}
	if _, err := readAllowances(path); err != nil {
		t.Errorf("only to read it: %v", err)
	}
}
