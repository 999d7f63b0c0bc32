//go:build unix

package workdir

import (
	"errors"
	"io/fs"
	"os"
	"testing"
)

func TestPathIsNotCleaned(t *testing.T) {
	for _, c := range []struct {
		dir        Dir
		name, want string
	}{
		{"", "a", "a"}, {"/srv", "", ""}, {"/srv", "/a", "/a"}, {"/", "a", "/a"},
		{"/srv", "link/", "/srv/link/"}, {"/srv", "link/../a", "/srv/link/../a"},
	} {
		if got := c.dir.Path(c.name); got != c.want {
			t.Errorf("%q in %q: got %q, want %q", c.name, c.dir, got, c.want)
		}
	}
}

func TestProgramIsFoundFromTheFolder(t *testing.T) {
	dir := Dir(t.TempDir())
	if err := os.WriteFile(dir.Path("dump.sh"), nil, 0o700); err != nil {
		t.Fatal(err)
	}
	if _, err := dir.LookPath("./dump.sh"); err != nil {
		t.Error(err)
	}
	const want = `exec: "./gone.sh": stat ./gone.sh: no such file or directory`
	if _, err := dir.LookPath("./gone.sh"); !errors.Is(err, fs.ErrNotExist) || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}
