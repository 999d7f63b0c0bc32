package snapshot_test

import (
	"errors"
	"os"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

func TestATypedPathLeadsThroughLinks(t *testing.T) {
	m := snapshottest.NewMemStore()
	link := func(name, target string) snapshot.Node {
		return snapshot.Node{Name: []byte(name), Type: snapshot.Symlink, Mode: 0o777, Target: []byte(target)}
	}
	folder := func(name string, nodes ...snapshot.Node) snapshot.Node {
		return snapshot.Node{Name: []byte(name), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, nodes...)}
	}
	snap := snapshot.Snapshot{Root: m.PutTree(t, folder("shop",
		link("absolute", "/shop/current"), link("away", "/mnt/disk"), link("current", "./releases/v2/"), link("loop", "loop"),
		folder("releases", folder("v2", m.PutFile(t, "prices", []byte("tea")), link("up", "../../../../shop"))),
	))}
	const prices = "/shop/releases/v2/prices"
	for typed, want := range map[string]string{
		prices:                             prices,
		"/shop/current/prices":             prices,
		"/shop/absolute/prices":            prices,
		"/shop/current/up/absolute/prices": prices,
		"/shop/current":                    "/shop/current",
		"/shop/current/up":                 "/shop/releases/v2/up",
		"/shop/current/other":              "/shop/current/other",
		"/shop/away/prices":                "/shop/away/prices",
		"/shop/loop/prices":                "/shop/loop/prices",
		prices + "/more":                   prices + "/more",
	} {
		if got, err := snap.Spell(t.Context(), m.Source(), typed); got != want || err != nil {
			t.Errorf("%s leads to %s, and not to %s: %v", typed, got, want, err)
		}
	}
}

func TestRootFollowsAUsersLinkOnlyToWhatHeOwns(t *testing.T) {
	m := snapshottest.NewMemStore()
	const eve = 1000
	own, secret := m.PutFile(t, "own", []byte("a")), m.PutFile(t, "secret", []byte("b"))
	own.UID = eve
	snap := snapshot.Snapshot{Root: m.PutTree(t,
		snapshot.Node{Name: []byte("link"), Type: snapshot.Symlink, Mode: 0o777, UID: eve, Target: []byte("private")},
		snapshot.Node{Name: []byte("private"), Type: snapshot.Dir, Mode: 0o700, Tree: m.PutTree(t, own, secret)},
	)}
	if got, err := snap.Spell(t.Context(), m.Source(), "/link/own"); got != "/private/own" || err != nil {
		t.Errorf("her own file is at %s: %v", got, err)
	}
	got, err := snap.Spell(t.Context(), m.Source(), "/link/secret")
	if isRoot := os.Geteuid() == 0; errors.Is(err, snapshot.ErrForeignLink) != isRoot || (got == "/link/secret") != isRoot {
		t.Errorf("root's file is at %s: %v", got, err)
	}
}
