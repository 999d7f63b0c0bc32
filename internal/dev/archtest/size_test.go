package archtest

import (
	"path"
	"strings"
	"testing"
)

// A package of the command has one topic. Its tests count too. The web page is no command, and has files for each of its views.
func TestCommandPackagesAreSmall(t *testing.T) {
	const most = 40
	files := map[string]int{}
	for name := range readFiles(t, ".go") {
		if strings.HasPrefix(name, "cmd/holdfast/") && path.Dir(name) != "web" {
			files[path.Dir(name)]++
		}
	}
	if len(files) == 0 {
		t.Fatal("cmd/holdfast has no packages")
	}
	for dir, n := range files {
		if n > most {
			t.Errorf("%s has %d files, and may have %d; split it by topic", dir, n, most)
		}
	}
}
