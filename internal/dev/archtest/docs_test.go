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

// contents holds each file that was read, for the tests that follow.
var contents = map[string]string{}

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
		if _, isRead := contents[name]; !isRead {
			text, err := fs.ReadFile(tree, name)
			if err != nil {
				return err
			}
			contents[name] = string(text)
		}
		files[name] = contents[name]
		return nil
	})
	if err != nil || len(files) == 0 {
		t.Fatalf("found %d files of %v: %v", len(files), extensions, err)
	}
	return files
}

// linesWith returns the lines of a text that have one of some words. An expression that does not begin with fixed
// letters takes seconds to go through all sources, so it gets only the lines in which it can match.
func linesWith(text string, words ...string) string {
	var found strings.Builder
	for line := range strings.Lines(text) {
		if hasAny(line, words...) {
			found.WriteString(line)
		}
	}
	return found.String()
}

func hasAny(text string, words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(text, word) })
}

func hasAnchor(page, anchor string) bool {
	return slices.ContainsFunc(headingLine.FindAllStringSubmatch(linesWith(page, "# "), -1), func(m []string) bool {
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
		for _, m := range pageInCode.FindAllStringSubmatch(linesWith(text, "docs/"), -1) {
			_, err := fs.Stat(os.DirFS(root), m[1])
			if page := pages[m[1]]; err != nil || m[2] != "" && !hasAnchor(page, m[2]) || m[3] != "" && !strings.Contains(page, "\n## "+m[3]+". ") {
				t.Errorf("%s: %s does not exist", name, m[0])
			}
		}
	}
}
