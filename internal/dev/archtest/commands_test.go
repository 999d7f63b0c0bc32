package archtest

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A command's package imports another's only if docs/contributing/architecture.md says that it runs that command.
func TestCommandsDoNotImportEachOther(t *testing.T) {
	var want []string
	page := readFiles(t, ".md")["docs/contributing/architecture.md"]
	for _, row := range regexp.MustCompile("(?m)^\\| `(\\w+cmd)` \\|(.*)").FindAllStringSubmatch(page, -1) {
		for _, other := range regexp.MustCompile(`\w+cmd`).FindAllString(row[2], -1) {
			want = append(want, row[1]+" runs "+other)
		}
	}
	slices.Sort(want)
	isCommand := func(pkg string) bool { return strings.HasPrefix(pkg, module+"/cmd/") && strings.HasSuffix(pkg, "cmd") }
	eachSystem(t, func(t *testing.T, goos string) {
		found := map[string]bool{}
		for pkg, imports := range graph(t, goos) {
			for _, other := range imports {
				if isCommand(pkg) && isCommand(other) {
					found[path.Base(pkg)+" runs "+path.Base(other)] = true
				}
			}
		}
		if got := slices.Sorted(maps.Keys(found)); !slices.Equal(got, want) {
			t.Errorf("the imports say:\n%q\nand docs/contributing/architecture.md:\n%q", got, want)
		}
	})
}

func TestOnlyRootExecutesACommandLine(t *testing.T) {
	var found []string
	for name, text := range readFiles(t, ".go") {
		if !strings.HasSuffix(name, "_test.go") && strings.Contains(text, ".SetArgs(") {
			found = append(found, name)
		}
	}
	if !slices.Equal(found, []string{"cmd/holdfast/root/root.go"}) {
		t.Errorf("%q call SetArgs, and only root may; call the other command's function instead", found)
	}
}
