package putback

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// machine has a folder that stands for the root of its old paths, and a target.
type machine struct {
	*testing.T
	Rules
	root string
}

func newMachine(t *testing.T, target string) machine {
	root := t.TempDir()
	return machine{t, Rules{Target: target, Own: []string{root + "/srv/keys"}, PostgreSQL: true}, root}
}

func (m machine) restored(path string) string { return filepath.Join(m.Target, "host", m.root, path) }

// create makes files below a folder. "NAME/" is a folder, and "NAME>PATH" a link.
func (m machine) create(dir string, names ...string) {
	for _, name := range names {
		name, to, isLink := strings.Cut(name, ">")
		path := filepath.Join(dir, name)
		err := os.MkdirAll(filepath.Dir(path), 0o750)
		switch {
		case isLink:
			err = errors.Join(err, os.Symlink(to, path))
		case strings.HasSuffix(name, "/"):
			err = errors.Join(err, os.Mkdir(path, 0o750))
		default:
			err = errors.Join(err, os.WriteFile(path, []byte(name), 0o640))
		}
		if err != nil {
			m.Fatal(err)
		}
	}
}

func (m machine) move(path string) ([]Left, error) {
	return m.Move(m.Context(), m.restored(path), filepath.Join(m.root, path))
}

func (m machine) wantFiles(dir string, want ...string) {
	m.Helper()
	var got []string
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			got = append(got, strings.TrimPrefix(path, dir+"/"))
		}
		return err
	})
	if slices.Sort(got); err != nil || !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		m.Errorf("%s has %q, want %q: %v", dir, got, want, err)
	}
}

func TestSourcesComeBackWithoutWhatMustStay(t *testing.T) {
	otherDisk, err := os.MkdirTemp("/dev/shm", "target")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(otherDisk)
	back := []string{"srv/shop/a", "srv/mysql/ibdata1", "srv/anna/.config/editor", "srv/notes/PG_VERSION", "one"}
	stay := []string{
		"srv/db/PG_VERSION", "srv/db/global/pg_control", "srv/keys/holdfast", "srv/shop/holdfast.toml",
		"srv/anna/.config/holdfast/vaults", "srv/anna/.config/systemd/user/a.timer",
	}
	for _, target := range []string{t.TempDir(), otherDisk} {
		for _, there := range [][]string{nil, {"srv/"}, {"srv/lost+found/"}} {
			m := newMachine(t, target)
			m.create(m.root, there...)
			m.create(m.restored(""), slices.Concat(back, stay, []string{"srv/ben/.config>elsewhere"})...)
			left, err := m.move("srv")
			_, ofFile := m.move("one")
			if err != nil || ofFile != nil || len(left) != 6 {
				t.Errorf("%q: %v, %v, %v", there, left, err, ofFile)
			}
			m.wantFiles(m.root, back...)
			m.wantFiles(m.restored(""), append(stay[:len(stay):len(stay)], "srv/ben/.config")...)
			if info, err := os.Stat(m.root + "/srv/anna"); err != nil || info.Mode().Perm() != 0o750 {
				t.Errorf("a folder of which a part stays has lost its mode: %v, %v", info, err)
			}
		}
	}
}

func TestForgedPathsAreRefused(t *testing.T) {
	m := newMachine(t, t.TempDir())
	m.create(m.root, "full/a", "empty/", "link>empty", "dangling>absent")
	for path, want := range map[string]error{
		"/": ErrSystem, "/etc/cron.d/absent": ErrSystem, "/var": ErrSystem, "/var/spool/cron/absent": ErrSystem, "/USR/absent": ErrSystem,
		"srv": ErrOddPath, m.root + "/a/../../etc": ErrOddPath, m.root + "/a\nb": ErrOddPath, m.root + "/a\u202e": ErrOddPath,
		m.root + "/srv/keys/vaults": ErrOwn, m.root + "/.config/systemd/user": ErrOwn, m.root + "/holdfast.toml": ErrOwn,
		m.root + "/full": ErrOccupied, m.root + "/full/a": ErrOccupied, m.Target + "/host": ErrTarget,
		m.root + "/link": ErrLink, m.root + "/link/new": ErrLink, m.root + "/dangling": ErrLink,
		m.root + "/empty": nil, m.root + "/new/folder": nil,
	} {
		if err := m.Check(path); !errors.Is(err, want) {
			t.Errorf("%q: %v, want %v", path, err, want)
		}
	}
}

func TestRestoredLinksLeadNowhere(t *testing.T) {
	m, outside := newMachine(t, t.TempDir()), t.TempDir()
	m.create(outside, "secret")
	m.create(m.restored(""), "shop/door>"+outside, "source>"+outside)
	for _, path := range []string{"source", "shop/door/secret"} {
		if _, err := m.move(path); !errors.Is(err, ErrLink) {
			t.Errorf("%s was taken through a link: %v", path, err)
		}
	}
	if _, err := m.move("shop"); err != nil {
		t.Fatal(err)
	}
	m.create(m.restored(""), "shop/door/planted")
	if _, err := m.move("shop/door/planted"); !errors.Is(err, ErrLink) {
		t.Errorf("a file was put through a link that an earlier source has brought: %v", err)
	}
	m.wantFiles(outside, "secret")
}
