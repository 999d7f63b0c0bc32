package main

import (
	"strings"
	"testing"

	"holdfast/vault/catalog"
	"holdfast/vault/snapshot"
)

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
