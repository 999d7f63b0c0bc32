package archiver

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// What was named is what is stored, through whatever links: the content, or a refusal.
func TestArchiveNamed(t *testing.T) {
	dir := t.TempDir()
	snapshottest.PutFile(t, filepath.Join(dir, "disk1/books/ledger"), "ledger")
	snapshottest.PutFile(t, filepath.Join(dir, "dumps/shop-1.sql"), "rows")
	snapshottest.PutFile(t, filepath.Join(dir, "all/x"), "x")
	for name, target := range map[string]string{
		"data": "disk1", "twice": "data", "latest.sql": "dumps/shop-1.sql", "gone": "unmounted/disk",
		"tail": "pipe", "queue": "spool/pickup", "all/out": "../disk1", "dumps/latest": "shop-1.sql",
	} {
		if err := os.Symlink(target, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	if err := unix.Mkfifo(filepath.Join(dir, "pipe"), 0o600); err != nil {
		t.Fatal(err)
	}
	snapshottest.PutFile(t, filepath.Join(dir, "spool/mail"), "mail")
	if err := unix.Mkfifo(filepath.Join(dir, "spool/pickup"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		given, listed string
		exclude       string
		want          string // below dir, without folders
		refused       string
	}{
		{given: "data", want: "data/books/ledger"},
		{given: "data/", want: "data/books/ledger"},
		{given: "data/.", want: "data/books/ledger"},
		{given: "twice", want: "twice/books/ledger"},
		{given: "data/books", want: "data/books/ledger"},
		{given: "latest.sql", want: "latest.sql"},
		{given: "disk1 data", want: "data@ disk1/books/ledger"}, // a backup of *
		{given: "dumps latest.sql", want: "dumps/latest@ dumps/shop-1.sql latest.sql@"},
		{given: "all all/out", want: "all/out/books/ledger all/x"},
		{given: "all", want: "all/out@ all/x"},
		{given: "all all/out/books", want: "all/out/books/ledger all/x"},
		{given: "all disk1 all/out/books", want: "all/out@ all/x disk1/books/ledger"},
		{given: "all gone/x", want: "all/out@ all/x", refused: "gone/x"},
		{given: "all all/lost/x", want: "all/out@ all/x", refused: "all/lost"},
		{given: "dumps latest.sql", exclude: "shop-*", want: "dumps/latest@ latest.sql"},
		{listed: "all all/out all/x", want: "all/out@ all/x"}, // a list that find has made
		{listed: "data", want: "data/books/ledger"},           // one that a person has
		{listed: "data", given: "all", want: "all/out@ all/x data/books/ledger"},
		{listed: "spool spool/mail spool/pickup", want: "spool/mail"},
		{listed: "spool spool/mail spool/sent", want: "spool/mail"}, // it was there when the list was made
		{listed: "spool/mail spool/sent", want: "spool/mail", refused: "spool/sent"},
		{listed: "spool/mail spool/pickup", want: "spool/mail", refused: "spool/pickup"},
		{given: "spool queue", want: "queue@ spool/mail", refused: "queue"},
		{listed: "spool queue", want: "queue@ spool/mail", refused: "queue"},
		{given: "spool disk1/books", exclude: "disk1/**", want: "spool/mail", refused: "disk1/books"},
		{listed: "spool disk1/books", exclude: "disk1/** !keep.o", want: "spool/mail", refused: "disk1/books"},
		{given: "spool disk1/books", exclude: "disk1/** !" + dir + "/disk1/books", want: "spool/mail", refused: "disk1/books"},
		{given: "spool disk1/books", exclude: "disk1/** !" + dir, want: "spool/mail", refused: "disk1/books"},
		{given: "spool disk1/books", exclude: "disk1/** !" + dir + "/disk1/books/*.sql", want: "spool/mail"},
		{given: "spool disk1", exclude: "disk1/** !disk1/books !disk1/books/**", want: "disk1/books/ledger spool/mail"},
		{given: "spool disk1/books", exclude: "disk1/*", want: "disk1/books/ledger spool/mail"},
		{given: "spool disk1/books", exclude: "books/**", want: "spool/mail"},
		{given: "spool disk1/books", exclude: "** !mail", want: "spool/mail"},
		{given: "spool disk1/books", exclude: "disk1/** !/**/books/*.sql", want: "spool/mail"},
		{listed: "spool disk1 disk1/books", exclude: "disk1/**", want: "spool/mail"},
		{given: "spool disk1/books", exclude: "!/**/books/* disk1/**", want: "spool/mail", refused: "disk1/books"},
		{given: "gone", refused: "gone"},
		{given: "pipe", refused: "pipe"},
		{given: "tail", refused: "tail"},
		{given: "all gone tail", want: "all/out@ all/x gone@ tail@", refused: "gone tail"},
	} {
		at := func(names string) (out []string) {
			for _, name := range strings.Fields(names) {
				out = append(out, dir+"/"+name)
			}
			return out
		}
		m := snapshottest.NewMemStore()
		a := Archiver{Sink: m, Options: Options{Listed: at(c.listed), Exclude: snapshottest.Matcher(t, strings.Fields(c.exclude)...)}}
		root, _, unread, err := a.Paths(t.Context(), append(at(c.given), at(c.listed)...))
		var refused, got []string
		for _, u := range unread {
			refused = append(refused, strings.TrimPrefix(string(u.Path), dir+"/"))
		}
		if !slices.Equal(refused, strings.Fields(c.refused)) || (c.want == "") != errors.Is(err, snapshot.ErrNoSource) {
			t.Errorf("%+v: refused %q, %v", c, refused, err)
		}
		if err != nil {
			continue
		}
		for _, p := range snapshottest.Paths(t, m, root, dir) {
			switch name := strings.TrimPrefix(p, dir+"/"); snapshottest.Find(t, m, root, p).Type {
			case snapshot.File:
				got = append(got, name)
			case snapshot.Symlink:
				got = append(got, name+"@")
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%+v: stored %q", c, got)
		}
	}
}

// A pipe that the shell makes of a command is refused, and not stored as a link.
func TestArchiveShellPipe(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	path := fmt.Sprintf("/dev/fd/%d", r.Fd())
	a := Archiver{Sink: snapshottest.NewMemStore()}
	if _, _, _, err := a.Paths(t.Context(), []string{path}); !errors.Is(err, snapshot.ErrNoSource) || !strings.Contains(err.Error(), "--stdin-name") {
		t.Errorf("%s: %v", path, err)
	}
}

// Behind a link ".." is what the system finds there, as for all other programs.
func TestArchiveAbove(t *testing.T) {
	dir := t.TempDir()
	snapshottest.PutFile(t, dir+"/shop/releases/shared/meant", "x")
	snapshottest.PutFile(t, dir+"/shop/shared/other", "x")
	snapshottest.PutFile(t, dir+"/shop/logs/log", "x")
	snapshottest.PutFile(t, dir+"/shop/releases/42/app", "x")
	if err := os.Symlink("releases/42", dir+"/shop/current"); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir + "/shop/current")
	for given, want := range map[string]string{
		"../shared":                           "/shop/releases/shared",
		dir + "/shop/current/../shared":       "/shop/releases/shared",
		"../shared/../shared":                 "/shop/releases/shared",
		"../logs":                             "/shop/logs", // there is nothing else of that name
		".":                                   "/shop/current",
		dir + "/shop/logs/../current/../logs": "/shop/logs",
	} {
		if got, err := snapshot.AbsolutePaths([]string{given}); err != nil || got[0] != dir+want {
			t.Errorf("%s: %q, %v", given, got, err)
		}
	}
}
