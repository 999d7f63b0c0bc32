package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReportInMissingTarget(t *testing.T) {
	target := filepath.Join(t.TempDir(), "new")
	r := restoreReport{target: target, path: filepath.Join(target, "report")}
	if err := r.begin(); err == nil || explain(err).exit != exitUsage || !strings.Contains(err.Error(), "in an existing folder") {
		t.Errorf("got %v", err)
	}
	if _, err := os.Lstat(target); err == nil {
		t.Error("the target was made")
	}
}
