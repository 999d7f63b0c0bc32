//go:build slow

package restore

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReportInMissingTarget(t *testing.T) {
	target := filepath.Join(t.TempDir(), "new")
	if err := ReportAt(filepath.Join(target, "report"), target, nil).Begin(); err == nil || !strings.Contains(err.Error(), "in an existing folder") {
		t.Errorf("got %v", err)
	}
	if _, err := os.Lstat(target); err == nil {
		t.Error("the target was made")
	}
}
