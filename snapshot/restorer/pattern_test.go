package restorer

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// Patterns that match nothing are known, and where patterns begin. A
// target that was made for nothing is removed.
func TestRestoreUnmatchedPatterns(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := snapshottest.Shop(t, m)
	none := snapshot.Node{Name: []byte("none"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t)}
	srv := snapshot.Node{Name: []byte("srv"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, none, *snapshottest.Find(t, m, root, "/srv/shop"))}
	root = m.PutTree(t, srv)
	for _, c := range []struct {
		sub              string
		include, exclude []string
		want             string
		made             bool
	}{
		{"/srv/shop", []string{"/srv/shop/web"}, nil, "[/srv/shop/web] [] {/srv/shop /data.db}", false},
		{"/srv/shop", []string{"/web", "*.gif", "!*.css"}, []string{"*.tmp", "index.*"}, "[*.gif] [*.tmp] {/srv/shop /data.db}", true},
		{"", []string{"/web"}, nil, "[/web] [] {/ /srv}", false},
		{"", []string{"style.css"}, nil, "[] [] {/ /srv/shop/data.db}", true},
		{"/srv/shop/data.db", []string{"*.db"}, nil, "[] [] {/srv/shop /data.db}", true},
		{"/srv/none", nil, nil, "[] [] {/srv/none }", true},
		{"", nil, []string{"web", "index.html"}, "[] [index.html] {/ /srv/shop/data.db}", true},
	} {
		o := Options{Target: filepath.Join(t.TempDir(), "out"), Include: snapshottest.Matcher(t, c.include...), Exclude: snapshottest.Matcher(t, c.exclude...)}
		sum := restore(t, m, root, c.sub, o)
		if got := fmt.Sprint(o.Include.Unmatched(), o.Exclude.Unmatched(), sum.Patterns); got != c.want {
			t.Errorf("%q %q %q: %s", c.sub, c.include, c.exclude, got)
		}
		if _, err := os.Stat(o.Target); (err == nil) != c.made {
			t.Errorf("%q %q: the target: %v", c.sub, c.include, err)
		}
	}
}
