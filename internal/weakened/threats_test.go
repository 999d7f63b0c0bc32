package weakened

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A row of the table "Who can do what", and the tests that it names.
type row struct {
	text  string
	tests map[named]bool
}

var word = regexp.MustCompile("`([a-z0-9/]+)`|\\b((?:Test|Fuzz)[A-Z]\\w*)")

func readRows(t *testing.T) []row {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, "docs/threat-model.md"))
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(text), "\n## Who can do what\n")
	table, _, _ = strings.Cut(table, "\n## ")
	_, table, found := strings.Cut(table, "\n|---|")
	if !found {
		t.Fatal("docs/threat-model.md has no table under Who can do what")
	}
	var rows []row
	for _, line := range strings.Split(table, "\n")[1:] {
		if !strings.HasPrefix(line, "| ") || strings.HasPrefix(line, "| Impossible |") {
			continue
		}
		r, folder := row{line, map[named]bool{}}, ""
		for _, found := range word.FindAllStringSubmatch(line, -1) {
			if found[1] != "" {
				folder = found[1]
			} else {
				r.tests[named{folder, found[2]}] = true
			}
		}
		rows = append(rows, r)
	}
	return rows
}
