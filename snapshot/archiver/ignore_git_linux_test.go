package archiver

import (
	"math/rand/v2"
	"os"
	"os/exec"
	"path"
	"strconv"
	"strings"
	"testing"

	"holdfast/internal/dev/seeded"
	"holdfast/snapshot"
)

// gitWorld is a random tree with ignore files.
type gitWorld struct {
	*testing.T
	*rand.Rand
	isFolder map[string]bool
}

func (w gitWorld) oneIn(n int, text string) string {
	if w.IntN(n) == 0 {
		return text
	}
	return ""
}

func (w gitWorld) ignoreFile() string {
	parts := []string{
		"a", "b", "ab", "*", "*", "**", "**", "***", "?", "??", "*.o", "a*", "*b", "a b", `a\ `, "a ", `\#a`, `\!a`, "#a",
		"[ab]", "[!a]", "[^a]", "[a-b]*", "[]a]", "[[:digit:]]", "[[:upper:]]", `\[a]`, `\*`, `a\\b`, "é",
	}
	text, end := w.oneIn(8, "\xef\xbb\xbf"), w.oneIn(6, "\r")+"\n"
	for range 1 + w.IntN(4) {
		elements := make([]string, 1+w.IntN(5)/2)
		for i := range elements {
			elements[i] = parts[w.IntN(len(parts))]
		}
		text += w.oneIn(4, "!") + w.oneIn(4, "/") + strings.Join(elements, "/") + w.oneIn(4, "/") + w.oneIn(8, "  ") + end + w.oneIn(8, end)
	}
	return strings.TrimSuffix(text, w.oneIn(4, end))
}

func (w gitWorld) fill(dir string, depth int) {
	names := []string{"a", "b", "ab", "a.o", "a b", "a ", "#a", "!a", "[a]", "*", "1", "é", `a\b`, "B"}
	must(w.T, os.Mkdir(dir, 0o700))
	if depth == 0 || w.IntN(3) == 0 {
		must(w.T, os.WriteFile(dir+"/.gitignore", []byte(w.ignoreFile()), 0o600))
	}
	for _, i := range w.Perm(len(names))[:5] {
		at := dir + "/" + names[i]
		if w.isFolder[at] = depth < 3 && w.IntN(3) == 0; w.isFolder[at] {
			w.fill(at, depth+1)
		} else {
			must(w.T, os.WriteFile(at, nil, 0o600))
		}
	}
}

// ignoredByGit returns those paths of the world that git ignores in a new repository.
func (w gitWorld) ignoredByGit(dir string) map[string]bool {
	git := func(input string, args ...string) string {
		c := exec.CommandContext(w.Context(), "git", args...)
		c.Dir, c.Stdin, c.Env = dir, strings.NewReader(input), []string{"GIT_CONFIG_NOSYSTEM=1"}
		out, err := c.Output()
		must(w.T, err)
		return string(out)
	}
	var asked strings.Builder
	for at := range w.isFolder {
		asked.WriteString(strings.TrimPrefix(at, dir+"/") + "\x00")
	}
	git("", "init", "--quiet", "--template=")
	ignored := map[string]bool{}
	for at := range strings.SplitSeq(git(asked.String(), "check-ignore", "-z", "--stdin", "--no-index"), "\x00") {
		ignored[dir+"/"+at] = true
	}
	return ignored
}

// The walk leaves out what git ignores, and the snapshot's record says the same of each path.
func TestIgnoreFilesAgreeWithGit(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is not installed")
	}
	dir, w := t.TempDir(), gitWorld{t, rand.New(rand.NewPCG(seeded.Seed(t), 0)), map[string]bool{}}
	for i := range 120 {
		w.fill(dir+"/"+strconv.Itoa(i), 0)
	}
	taken := map[string]bool{}
	a := Archiver{Options: Options{IgnoreFile: ".gitignore", Progress: func(e snapshot.Event) { taken[e.Path] = e.Action == snapshot.Done }}}
	_, _, _, err := a.Paths(t.Context(), []string{dir})
	must(t, err)
	ignored, scope := w.ignoredByGit(dir), snapshot.NewScope([]string{dir}, a.Omitted())
	if share := 100 * len(ignored) / len(w.isFolder); share < 10 || share > 90 {
		t.Errorf("git ignores %d%% of the paths", share)
	}
	for at, isFolder := range w.isFolder {
		got := [3]bool{!taken[at], !scope.Covers(at), scope.WouldIgnore(at, isFolder)}
		if want := ignored[at]; got != [3]bool{want, want, want} {
			var files []string
			for in := path.Dir(at); in != dir; in = path.Dir(in) {
				text, _ := os.ReadFile(in + "/.gitignore") // most folders have none
				files = append(files, string(text))
			}
			t.Fatalf("%q: git says %v, the walk and the record %v; ignore files upward: %q", at, want, got, files)
		}
	}
}
