package archtest

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var declared = regexp.MustCompile(`(?m)^func ((?:Test|Fuzz|Benchmark)[A-Z]\w*)\(`)

// tests returns the names of the tests in a folder of the module.
func tests(t *testing.T, folder string) map[string]bool {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(root, folder, "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	names := map[string]bool{}
	for _, name := range files {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range declared.FindAllStringSubmatch(string(text), -1) {
			names[found[1]] = true
		}
	}
	return names
}

// What docs/spec/threat-model.md promises is shown by tests that are there.
func TestNamedTestsExist(t *testing.T) {
	const index = "internal/dev/weakened/threats.txt"
	text, err := os.ReadFile(filepath.Join(root, index))
	if err != nil {
		t.Fatal(err)
	}
	packages := map[string]map[string]bool{}
	for i, line := range strings.Split(string(text), "\n") {
		words := strings.Fields(line)
		if len(words) < 3 {
			continue // internal/dev/weakened checks the form of the file
		}
		folder := words[1]
		for _, name := range words[2:] {
			switch words[0] {
			case "script":
				if _, err := os.Stat(filepath.Join(root, folder, "testdata/script", name+".txtar")); err != nil {
					t.Errorf("%s:%d: %v", index, i+1, err)
				}
			case "tests":
				if packages[folder] == nil {
					packages[folder] = tests(t, folder)
				}
				if !packages[folder][name] {
					t.Errorf("%s:%d: %q has no %s", index, i+1, folder, name)
				}
			}
		}
	}
	if len(packages) == 0 {
		t.Errorf("%s names no test", index)
	}
}
