package weakened

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Every rule that protects data keeps a test in the stages test and changed: they leave out no test of the threat
// model, and no other test without a substitute.
func TestEachChangeChecksEveryRule(t *testing.T) {
	rules, _ := readRules(t)
	needed := slices.Clone(weakenThemselves)
	for _, w := range rules {
		needed = append(needed, w.fails...)
	}
	for _, e := range readIndex(t) {
		needed = append(needed, e.tests...)
		needed = append(needed, e.scripts...)
	}
	leftOut, folders := readOnlyFull(t), foldersOfTests(t)
	names := map[string]bool{}
	for test := range leftOut {
		names[test.test] = true
	}
	for _, test := range needed {
		if names[test.test] {
			t.Errorf("%s shows a rule of the threat model; remove it from .ci/only-full", test.test)
		}
	}
	for test, substitute := range leftOut {
		// The flag -skip goes by the name alone.
		if got := folders[test.test]; !slices.Equal(got, []string{test.folder}) {
			t.Errorf(".ci/only-full: %s must exist in %s and in no other package, but is in %q", test.test, test.folder, got)
		}
		if !slices.Contains(folders[substitute.test], substitute.folder) || names[substitute.test] {
			t.Errorf(".ci/only-full: the substitute %s %s does not exist, or is left out too", substitute.folder, substitute.test)
		}
	}
}

// readOnlyFull returns the substitute of each test that the stage test leaves out.
func readOnlyFull(t *testing.T) map[named]named {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, ".ci/only-full"))
	if err != nil {
		t.Fatal(err)
	}
	leftOut := map[named]named{}
	for i, line := range strings.Split(string(text), "\n") {
		switch words := strings.Fields(line); {
		case len(words) == 0 || strings.HasPrefix(line, "#"):
		case len(words) == 4:
			leftOut[named{words[0], words[1]}] = named{words[2], words[3]}
		default:
			t.Fatalf(".ci/only-full:%d: want a package and a test, and those of its substitute", i+1)
		}
	}
	return leftOut
}

var testFunction = regexp.MustCompile(`(?m)^func (Test\w+)\(`)

// foldersOfTests returns, for the name of each test and script, the packages that have one.
func foldersOfTests(t *testing.T) map[string][]string {
	t.Helper()
	folders, module := map[string][]string{}, os.DirFS(root)
	err := fs.WalkDir(module, ".", func(name string, e fs.DirEntry, err error) error {
		switch folder, file, isScript := strings.Cut(name, "/testdata/script/"); {
		case err != nil:
			return err
		case e.Name() == ".git" && e.IsDir():
			return fs.SkipDir
		case isScript:
			test := scriptTest(strings.TrimSuffix(file, ".txtar"))
			folders[test] = append(folders[test], folder)
		case strings.HasSuffix(name, "_test.go"):
			text, err := fs.ReadFile(module, name)
			for _, found := range testFunction.FindAllSubmatch(text, -1) {
				folders[string(found[1])] = append(folders[string(found[1])], path.Dir(name))
			}
			return err
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return folders
}

func scriptTest(script string) string { return "TestScripts/" + script }
