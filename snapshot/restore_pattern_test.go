package snapshot

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// Patterns that match nothing are known, and where patterns begin. A
// target that was made for nothing is removed.
func TestRestoreUnmatchedPatterns(t *testing.T) {
	m := newMemStore()
	root := shop(t, m)
	none := Node{Name: []byte("none"), Type: Dir, Mode: 0o755, Tree: m.tree(t)}
	srv := Node{Name: []byte("srv"), Type: Dir, Mode: 0o755, Tree: m.tree(t, none, *find(t, m, root, "/srv/shop"))}
	root = m.tree(t, srv)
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
		o := RestoreOptions{Target: filepath.Join(t.TempDir(), "out"), Include: matcher(t, c.include...), Exclude: matcher(t, c.exclude...)}
		sum := restore(t, m, root, c.sub, o)
		if got := fmt.Sprint(o.Include.Unmatched(), o.Exclude.Unmatched(), sum.Patterns); got != c.want {
			t.Errorf("%q %q %q: %s", c.sub, c.include, c.exclude, got)
		}
		if _, err := os.Stat(o.Target); (err == nil) != c.made {
			t.Errorf("%q %q: the target: %v", c.sub, c.include, err)
		}
	}
}
