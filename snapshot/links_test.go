package snapshot_test

import (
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
