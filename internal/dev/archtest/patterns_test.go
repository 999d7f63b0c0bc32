package archtest

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

// A lazy pattern with a mistake would panic at its first use, and not at the start of every test.
func TestLazyPatternsCompile(t *testing.T) {
	call := regexp.MustCompile("lazy\\.Regexp\\((?:`([^`]*)`\\))?")
	tree, count := os.DirFS("../../.."), 0
	err := fs.WalkDir(tree, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".go") {
			return err
		}
		source, err := fs.ReadFile(tree, name)
		for _, found := range call.FindAllSubmatch(source, -1) {
			count++
			if _, wrong := regexp.Compile(string(found[1])); wrong != nil || len(found[1]) == 0 {
				t.Errorf("%s: a lazy pattern must be one valid raw string: %s: %v", name, found[0], wrong)
			}
		}
		return err
	})
	if err != nil || count < 100 {
		t.Errorf("%d patterns were found: %v", count, err)
	}
}
