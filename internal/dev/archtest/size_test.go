package archtest

import (
	"path"
	"strings"
	"testing"
)

// A package of the command has one topic. Its tests count too.
func TestCommandPackagesAreSmall(t *testing.T) {
	const most = 8500
	lines := map[string]int{}
	for name, source := range readFiles(t, ".go") {
		if strings.HasPrefix(name, "cmd/") {
			lines[path.Dir(name)] += strings.Count(source, "\n")
		}
	}
	if len(lines) == 0 {
		t.Fatal("cmd has no packages")
	}
	for dir, n := range lines {
		if n > most {
			t.Errorf("%s has %d lines, and may have %d; split it by topic", dir, n, most)
		}
	}
}
