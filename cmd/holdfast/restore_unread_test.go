package main

import (
	"strings"
	"testing"

	"holdfast/vault/catalog"
	"holdfast/vault/snapshot"
)

// What the backup could not read is missing from a restore of it, of what is around it, and of
// nothing else.
func TestUnreadIn(t *testing.T) {
	info := snapshot.Snapshot{Stats: snapshot.Stats{Unread: 1500, Attributes: 100}, Unread: []snapshot.Unread{
		{Path: []byte("/srv/shop/acl"), Attributes: true}, {Path: []byte("/srv/shop/ledger")}, {Path: []byte("/srv/shop2/x")},
	}}
	patterns := func(p string) *snapshot.Matcher {
		m, err := snapshot.NewMatcher([]string{p}, nil)
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	for _, c := range []struct {
		sub  string
		o    snapshot.RestoreOptions
		want int64
	}{
		{"/", snapshot.RestoreOptions{}, 1400},
		{"/srv/shop", snapshot.RestoreOptions{}, 1},
		{"/srv/shop/ledger", snapshot.RestoreOptions{}, 1},
		{"/srv/mail", snapshot.RestoreOptions{}, 0},
		{"/srv/shop", snapshot.RestoreOptions{Exclude: patterns("/ledger")}, 0},
		{"/srv", snapshot.RestoreOptions{Include: patterns("/shop2")}, 1},
		{"/srv", snapshot.RestoreOptions{Include: patterns("/shop2/x/*.pdf")}, 1},
	} {
		if got, first := unreadIn(info, c.sub, c.o); got != c.want || got > 0 && len(first.Path) == 0 {
			t.Errorf("%s: %d, as %q, not %d", c.sub, got, first.Path, c.want)
		}
	}
}

func TestUnnamedUnreadIsTold(t *testing.T) {
	for _, unread := range []int64{1, 2} {
		a, _, errs := testApp()
		info := snapshot.Snapshot{Stats: snapshot.Stats{Unread: unread}, Unread: []snapshot.Unread{{Path: []byte("/srv/a")}}}
		a.tellUnread(catalog.Snapshot{Info: info}, "/srv/z", snapshot.RestoreOptions{})
		if told := strings.Contains(errs.String(), "may lack"); told != (unread > 1) {
			t.Errorf("%d unread: %q", unread, errs)
		}
	}
}

// Whoever names a partial snapshot hears that it has not all.
func TestPartialIsTold(t *testing.T) {
	for _, partial := range []bool{true, false} {
		a, _, errs := testApp()
		a.quiet = true
		a.tellUnread(catalog.Snapshot{Info: snapshot.Snapshot{Partial: partial}}, "/", snapshot.RestoreOptions{})
		if told := strings.Contains(errs.String(), "is partial"); told != partial {
			t.Errorf("partial %v: %q", partial, errs)
		}
	}
}

// A disk that was not mounted is missing from the latest snapshot also if patterns choose it.
func TestChosenPathIsLacking(t *testing.T) {
	snap := catalog.Snapshot{Info: snapshot.Snapshot{Emptied: [][]byte{[]byte("/mnt/photos")}}}
	for _, c := range []struct {
		sub, include, exclude string
		want                  bool
	}{
		{"/", "", "", true}, {"/srv", "", "", false},
		{"/", "/mnt/photos", "", true}, {"/", "/mnt", "", true}, {"/", "photos", "", true}, {"/mnt", "/photos", "", true},
		{"/", "", "/mnt/photos", false}, {"/", "", "photos", false}, {"/mnt", "", "/photos", false}, {"/", "", "/srv", true}, {"/mnt/photos", "", "*.tmp", true},
		{"/", "/mnt/photos/2020", "", true}, {"/", "/mnt/photos/**", "", true}, {"/mnt/photos", "/2020", "", true}, {"/mnt/photos/2020", "", "", true},
		{"/", "/srv", "", false}, {"/", "/mnt/music/2020", "", false}, {"/", "*.conf", "", false}, {"/srv", "photos", "", false}, {"/", "/mnt", "/mnt/photos", false},
	} {
		var o snapshot.RestoreOptions
		var err error
		if c.include != "" {
			o.Include, err = snapshot.NewMatcher([]string{c.include}, nil)
		}
		if c.exclude != "" && err == nil {
			o.Exclude, err = snapshot.NewMatcher([]string{c.exclude}, nil)
		}
		if got := lacksWanted(snap, c.sub, o); got != c.want || err != nil {
			t.Errorf("%+v: %v %v", c, got, err)
		}
	}
}

// Whoever restores a folder by the name of a link to it hears where the files are.
func TestLinkIsTold(t *testing.T) {
	for target, want := range map[string]string{"": "", "releases/42": ":/srv/releases/42\n", "/data/shop": ":/data/shop\n"} {
		a, _, errs := testApp()
		a.quiet = true
		a.tellLink(catalog.Snapshot{}, "/srv/current", target)
		if got := errs.String(); !strings.HasSuffix(got, want) || (got == "") != (want == "") {
			t.Errorf("%q: %q", target, got)
		}
	}
}
