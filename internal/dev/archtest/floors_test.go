package archtest

import (
	"path"
	"strings"
	"testing"
)

const architecture = "docs/contributing/architecture.md"

func TestFoldersImportOnlyLowerFloors(t *testing.T) {
	floors, err := ParseFloors(readFiles(t, ".md")[architecture])
	if err != nil {
		t.Fatalf("%s: %v", architecture, err)
	}
	eachSystem(t, func(t *testing.T, goos string) {
		for _, wrong := range floors.Check(module, graph(t, goos)) {
			t.Errorf("%s; see %s", wrong, architecture)
		}
	})
}

func TestNoTwoShippedPackagesShareAName(t *testing.T) {
	eachSystem(t, func(t *testing.T, goos string) {
		byName := map[string]string{}
		for _, pkg := range Within(linked(t, goos), module) {
			if other, isTaken := byName[path.Base(pkg)]; isTaken {
				t.Errorf("%s has the name of %s", pkg, other)
			}
			byName[path.Base(pkg)] = pkg
		}
	})
}

func TestTheArchitectureIsAShortPage(t *testing.T) {
	const most = 1500
	if words := len(strings.Fields(readFiles(t, ".md")[architecture])); words > most {
		t.Errorf("%s has %d words, and may have %d; move details to a doc.go", architecture, words, most)
	}
}

func TestImportsAgainstTheFloorsAreFound(t *testing.T) {
	floors, err := ParseFloors("Text with 2  spaces.\n\n10  (root)     the library\n 1  left, right\n 0  internal   utilities\n")
	if err != nil {
		t.Fatal(err)
	}
	for what, c := range map[string]struct {
		change func(Graph)
		want   string
	}{
		"downwards":     {func(Graph) {}, ""},
		"upwards":       {func(g Graph) { g["m/left/x"] = []string{"m"} }, "m/left/x imports m, which is not on a lower floor"},
		"sideways":      {func(g Graph) { g["m/right"] = []string{"m/left/x"} }, "m/right imports m/left/x, which is not on a lower floor"},
		"a fixture":     {func(g Graph) { g["m/left/lefttest"] = []string{"m"} }, ""},
		"a tool":        {func(g Graph) { g["m/internal/dev/dist"] = []string{"m/left"} }, ""},
		"a new folder":  {func(g Graph) { g["m/new"] = nil }, "m/new is on no floor"},
		"a lost folder": {func(g Graph) { delete(g, "m/right") }, "there is no package in right"},
	} {
		g := Graph{
			"m":            {"fmt", "m/left", "m/internal/a"},
			"m/left":       {"m/left/x", "example.com/right"},
			"m/left/x":     {"m/internal/a"},
			"m/right":      nil,
			"m/internal/a": nil,
		}
		c.change(g)
		if got := strings.Join(floors.Check("m", g), "\n"); got != c.want {
			t.Errorf("%s: %q; want %q", what, got, c.want)
		}
	}
}

func TestAFolderHasOneFloor(t *testing.T) {
	if floors, err := ParseFloors(" 1  a, b\n 0  a\n"); err == nil {
		t.Errorf("got %v", floors)
	}
}
