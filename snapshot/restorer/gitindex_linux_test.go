package restorer

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/snapshot/snapshottest"
)

func runGit(t *testing.T, dir string, args ...string) string {
	t.Helper()
	git := exec.CommandContext(t.Context(), "git", append([]string{"-c", "user.name=Anna", "-c", "user.email=anna@example.com"}, args...)...)
	git.Dir, git.Env = dir, []string{"PATH=" + os.Getenv("PATH"), "GIT_CONFIG_NOSYSTEM=1"}
	out, err := git.CombinedOutput()
	if err != nil {
		t.Fatalf("git %v: %v: %s", args, err, out)
	}
	return string(out)
}

func TestMirrorOfGitSurvivesALook(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("needs git")
	}
	for _, format := range []struct{ hash, version, isSplit string }{
		{"sha1", "2", "false"}, {"sha256", "4", "false"}, {"sha1", "4", "true"}, {"sha256", "2", "true"},
	} {
		m, w, mirror := snapshottest.NewMemStore(), &workedFolder{t: t, dir: t.TempDir(), date: time.Unix(1_600_000_000, 0)}, t.TempDir()
		night := func() Summary {
			w.write(filepath.Join(w.dir, "page"))
			w.write(filepath.Join(w.dir, "pages"))
			runGit(t, w.dir, "add", ".")
			runGit(t, w.dir, "commit", "-m", "night")
			root, o := w.backUp(m, mirror)
			return restore(t, m, root, w.dir, o)
		}
		runGit(t, w.dir, "init", "--object-format", format.hash)
		runGit(t, w.dir, "config", "index.version", format.version)
		runGit(t, w.dir, "config", "core.splitIndex", format.isSplit)
		for i := range 200 {
			w.write(filepath.Join(w.dir, fmt.Sprint("old", i)))
		}
		night()
		runGit(t, w.dir, "rm", "old150") // a split index then deletes, replaces and adds entries
		w.write(filepath.Join(w.dir, "new"))
		night()
		must(t, os.Remove(filepath.Join(mirror, "old150")))
		before, err := os.ReadFile(filepath.Join(mirror, ".git/index"))
		must(t, err)
		runGit(t, mirror, "status")
		if after, _ := os.ReadFile(filepath.Join(mirror, ".git/index")); bytes.Equal(before, after) {
			t.Fatal("git status has not written the index")
		}
		runGit(t, w.dir, "gc")
		if sum := night(); sum.Kept > 0 || runGit(t, mirror, "rev-parse", "HEAD") != runGit(t, w.dir, "rev-parse", "HEAD") {
			t.Errorf("%s: the mirror is on another commit; kept %v", format, sum.KeptPaths)
		}
		runGit(t, mirror, "update-index", "--chmod=+x", "page") // only the index knows this
		if sum := night(); !sum.KeptSet || !strings.Contains(runGit(t, mirror, "ls-files", "--stage"), "100755") {
			t.Errorf("%s: a staged change is gone", format)
		}
	}
}

// The date in an entry never counts, and its mode always does.
func FuzzStagedIn(f *testing.F) {
	entry := strings.Repeat("s", gitStatSize) + strings.Repeat("h", 20) + "\x00\x01"
	checksum := strings.Repeat("c", 20)
	f.Add([]byte("DIRC\x00\x00\x00\x02\x00\x00\x00\x01" + entry + "a\x00" + checksum))
	f.Add([]byte("DIRC\x00\x00\x00\x04\x00\x00\x00\x01" + entry + "\x00a\x00" + "TREE\x00\x00\x00\x01x" + checksum))
	bitmap := "\x00\x00\x00\x01\x00\x00\x00\x02" + "\x00\x00\x00\x02\x00\x00\x00\x00" + "\x00\x00\x00\x00\x00\x00\x00\x01" + "\x00\x00\x00\x00"
	f.Add([]byte("DIRC\x00\x00\x00\x02\x00\x00\x00\x01" + entry + "\x00\x00" + "link\x00\x00\x00\x3c" + checksum + strings.Repeat("\x00", 12) + bitmap + checksum))
	shared := func(string) []byte {
		return []byte("DIRC\x00\x00\x00\x02\x00\x00\x00\x01" + entry + "a\x00" + checksum)
	}
	f.Fuzz(func(t *testing.T, index []byte) {
		staged := stagedIn(index, shared)
		if staged == nil || string(index[8:gitIndexHead]) == "\x00\x00\x00\x00" {
			return
		}
		index = bytes.Clone(index)
		index[gitIndexHead]++
		if !staged.equals(stagedIn(index, shared)) {
			t.Error("another date stages something else")
		}
		index[gitIndexHead+gitModeAt]++
		if staged.link == nil && staged.equals(stagedIn(index, shared)) { // a split index may delete that entry
			t.Error("another mode stages the same")
		}
	})
}
