package archtest

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	linkTarget  = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	headingLine = regexp.MustCompile(`(?m)^#+ (.+)$`)
	notInAnchor = regexp.MustCompile(`[^a-z0-9 _-]`)
	pageInCode  = regexp.MustCompile(`\b(docs/[\w/-]+\.(?:md|ya?ml|json|toml|service|py))\b(?:#([\w-]+)|, section (\d+))?`)
)

// readFiles returns the module's files with one of the extensions, by slash-separated path.
func readFiles(t *testing.T, extensions ...string) map[string]string {
	t.Helper()
	tree, files := os.DirFS(root), map[string]string{}
	err := fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && name != "." && strings.HasPrefix(d.Name(), "."):
			return fs.SkipDir
		case d.IsDir() || !slices.Contains(extensions, path.Ext(name)):
			return nil
		}
		text, err := fs.ReadFile(tree, name)
		files[name] = string(text)
		return err
	})
	if err != nil || len(files) == 0 {
		t.Fatalf("found %d files of %v: %v", len(files), extensions, err)
	}
	return files
}

func hasAnchor(page, anchor string) bool {
	return slices.ContainsFunc(headingLine.FindAllStringSubmatch(page, -1), func(m []string) bool {
		return strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-") == anchor
	})
}

func TestLinksResolve(t *testing.T) {
	pages := readFiles(t, ".md")
	for name, text := range pages {
		for _, m := range linkTarget.FindAllStringSubmatch(text, -1) {
			if strings.Contains(m[1], "://") {
				continue
			}
			file, anchor, _ := strings.Cut(m[1], "#")
			target := name
			if file != "" {
				target = path.Join(path.Dir(name), file)
			}
			if _, err := fs.Stat(os.DirFS(root), target); err != nil {
				t.Errorf("%s: %v", name, err)
			} else if anchor != "" && !hasAnchor(pages[target], anchor) {
				t.Errorf("%s: %s has no heading #%s", name, target, anchor)
			}
		}
	}
}

// The documents that messages, help texts, pages, alert rules and comments name exist, with their sections.
func TestPagesNamedInCodeExist(t *testing.T) {
	pages := readFiles(t, ".md")
	for name, text := range readFiles(t, ".go", ".yml", ".yaml", ".service", ".toml", ".html", ".js", ".sh", ".py") {
		for _, m := range pageInCode.FindAllStringSubmatch(text, -1) {
			_, err := fs.Stat(os.DirFS(root), m[1])
			if page := pages[m[1]]; err != nil || m[2] != "" && !hasAnchor(page, m[2]) || m[3] != "" && !strings.Contains(page, "\n## "+m[3]+". ") {
				t.Errorf("%s: %s does not exist", name, m[0])
			}
		}
	}
}
