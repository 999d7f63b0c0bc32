//go:build slow

package catalog

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/ledger/ledgertest"
	"holdfast/snapshot"
)

// A path chooses the snapshots whose sources can hold it: those above it, and those in it.
func TestHolding(t *testing.T) {
	of := func(paths ...string) Snapshot {
		s := Snapshot{Open: true}
		for _, p := range paths {
			s.Info.Paths = append(s.Info.Paths, []byte(p))
		}
		return s
	}
	all := []Snapshot{of("/srv/shop"), of("/srv/mail", "/etc"), of("/dump.sql"), of("/srv/shop2")}
	for wanted, want := range map[string]string{
		"": "0123", "/": "0123", "/srv/shop": "0", "/srv/shop/a": "0", "/srv": "013", "/etc/passwd": "1", "dump.sql": "2", "/none": "0123", "/srv/shop2/": "3",
	} {
		got := ""
		for _, snap := range holding(all, wanted) {
			for i := range all {
				if &all[i].Info.Paths[0][0] == &snap.Info.Paths[0][0] {
					got += string(rune('0' + i))
				}
			}
		}
		if got != want {
			t.Errorf("%q: %s, not %s", wanted, got, want)
		}
	}
}

// A path is not taken from a backup of a part of it while the same device backs up the whole; a
// whole one that was given up long ago does not count, nor does another device's.
func TestHoldingWhole(t *testing.T) {
	day := func(n int, lane string, paths ...string) Snapshot {
		s := Snapshot{Open: true}
		s.Link.Entry.Lane, s.Link.Time = ledgertest.Key(lane).Public(), time.Unix(0, 0).AddDate(0, 0, n)
		for _, p := range paths {
			s.Info.Paths = append(s.Info.Paths, []byte(p))
		}
		return s
	}
	uploads := day(11, "a", "/srv/shop/uploads")
	listed := day(11, "a", "/srv/shop")
	listed.Info.Within = true
	if got := holding([]Snapshot{day(10, "a", "/srv"), listed}, "/srv/shop"); len(got) != 1 {
		t.Errorf("a list of files stands for their folder")
	}
	for name, c := range map[string]struct {
		whole Snapshot
		want  int
	}{
		"both go on":     {day(10, "a", "/srv"), 1},
		"the whole ends": {day(-30, "a", "/srv"), 2},
		"another device": {day(10, "b", "/srv"), 2},
	} {
		if got := holding([]Snapshot{c.whole, uploads}, "/srv/shop"); len(got) != c.want {
			t.Errorf("%s: %d are left, not %d", name, len(got), c.want)
		}
		if got := holding([]Snapshot{c.whole, uploads}, "/srv/shop/uploads/a"); len(got) != 2 {
			t.Errorf("%s: of what both hold %d are left", name, len(got))
		}
	}
}

// A path may be typed as it is seen from the current folder.
func TestFilterPaths(t *testing.T) {
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for typed, source := range map[string]string{
		"shop": here + "/shop", "./shop/": here + "/shop", ".": here, "..": filepath.Dir(here), "/srv/shop/": "/srv/shop", "dump.sql": "/dump.sql",
	} {
		s := Snapshot{Open: true, Info: snapshot.Snapshot{Paths: [][]byte{[]byte(source)}}}
		if !(Filter{Paths: []string{typed}}).matches(s) {
			t.Errorf("%q does not mean %s", typed, source)
		}
		if (Filter{Paths: []string{strings.TrimSuffix(typed, "/") + "x"}}).matches(s) {
			t.Errorf("%qx means %s", typed, source)
		}
	}
}

// The path of a folder does not mean a list of files in it, which would pass for its latest backup.
func TestFilterPathsOfLists(t *testing.T) {
	list := Snapshot{Open: true, Info: snapshot.Snapshot{Paths: [][]byte{[]byte("/srv")}, Within: true}}
	if (Filter{Paths: []string{"/srv"}}).matches(list) || !(Filter{Paths: list.Names()}).matches(list) {
		t.Errorf("the folder's path means %q, or that does not mean itself", list.Names())
	}
}

// A snapshot lacks what was empty at its time, for whoever wants that or a folder around it.
func TestLacks(t *testing.T) {
	s := Snapshot{Info: snapshot.Snapshot{Emptied: [][]byte{[]byte("/srv/disk")}}}
	for at, want := range map[string]bool{"/": true, "/srv": true, "/srv/disk": true, "/srv/disk/photos": true, "/srv/disk2": false, "/srv/shop": false} {
		if (len(s.FlawKinds(at)) > 0) != want {
			t.Errorf("%s: %v", at, !want)
		}
	}
}

// A backup that left a folder out, except for a path named inside it, has only a part of it.
func TestHoldingPartOfOmitted(t *testing.T) {
	whole := Snapshot{Open: true, Info: snapshot.Snapshot{Paths: [][]byte{[]byte("/home")}}}
	part := Snapshot{Open: true, Info: snapshot.Snapshot{
		Paths: [][]byte{[]byte("/"), []byte("/home/anna")}, Omitted: &snapshot.Omitted{Paths: [][]byte{[]byte("/home")}},
	}}
	for wanted, want := range map[string]int{"/home": 1, "/home/bob": 1, "/home/anna": 2} {
		if got := holding([]Snapshot{whole, part}, wanted); len(got) != want || got[0].Info.Omitted != nil {
			t.Errorf("%s: %d are left, want %d", wanted, len(got), want)
		}
	}
}

// A path with . or .. begins at the current folder alone: "." does not select the backups of "/".
func TestDottedPathIsNotRooted(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "shop")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	for typed, rooted := range map[string]string{".": "/", "./": "/", "..": "/", "./etc": "/etc", "../etc": "/etc", "a/..": "/"} {
		if names(typed, rooted) || !names(typed, filepath.Join(dir, typed)) {
			t.Errorf("%q selects %q, or not the path from the current folder", typed, rooted)
		}
	}
}

// A stream's name is recorded as it was typed, and means the file that it became.
func TestStreamNames(t *testing.T) {
	of := func(path string) Snapshot {
		return Snapshot{Open: true, Info: snapshot.Snapshot{Paths: [][]byte{[]byte(path)}}}
	}
	for _, name := range []string{"/shop.sql", "./shop.sql", "../shop.sql", "db/../shop.sql"} {
		all := []Snapshot{of("/shop.sql"), of("/" + name)}
		if got := holding(all, "/shop.sql"); len(got) != 2 {
			t.Errorf("latest:/shop.sql passes over the stream %q", name)
		}
		for _, typed := range []string{"/shop.sql", "shop.sql"} {
			f := Filter{Paths: []string{typed}}
			if err := f.checkPaths(all); err != nil || !f.matches(all[1]) {
				t.Errorf("--path %s does not select the stream %q: %v", typed, name, err)
			}
		}
	}
}

func TestFilterHostsInAnyForm(t *testing.T) {
	s := Snapshot{Open: true, Info: snapshot.Snapshot{Host: "bu\u0308ro"}}
	for typed, want := range map[string]bool{"b\u00fcro": true, " bu\u0308ro": true, "buro": false} {
		if got := (Filter{Hosts: []string{typed}}).matches(s); got != want {
			t.Errorf("--host %q: %v", typed, got)
		}
	}
}
