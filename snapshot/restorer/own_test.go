package restorer

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// The keys that a machine has now are neither replaced by those in a snapshot nor deleted.
func TestOwnFoldersStay(t *testing.T) {
	only, err := snapshot.NewMatcher([]string{"profile"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for what, c := range map[string]struct {
		options Options
		kept    []string
	}{
		"in place":  {Options{}, []string{"/shop"}},
		"a pattern": {Options{Include: only, Overwrite: Always}, []string{"/shop"}},
		"delete":    {Options{Delete: true}, []string{"/shop", "/z/second"}},
	} {
		t.Run(what, func(t *testing.T) {
			m, o := snapshottest.NewMemStore(), c.options
			folder := func(name string) snapshot.Node {
				return snapshot.Node{Name: []byte(name), Type: snapshot.Dir, Mode: 0o700, Tree: m.PutTree(t, m.PutFile(t, "profile", []byte("old")))}
			}
			o.Target = t.TempDir()
			o.Own = []string{filepath.Join(o.Target, "shop"), filepath.Join(o.Target, "z", "second")}
			for _, dir := range o.Own {
				if err := os.MkdirAll(dir, 0o700); err != nil {
					t.Fatal(err)
				}
				snapshottest.PutFile(t, filepath.Join(dir, "profile"), "today's")
			}
			sum := restore(t, m, m.PutTree(t, folder("absent"), folder("shop")), "", o)
			for dir, want := range map[string]string{"absent": "old", "shop": "today's", "z/second": "today's"} {
				if got, err := os.ReadFile(filepath.Join(o.Target, dir, "profile")); string(got) != want {
					t.Errorf("%s holds %q, want %q (%v)", dir, got, want, err)
				}
			}
			if !slices.Equal(sum.Own, c.kept) || sum.Failed > 0 {
				t.Errorf("kept %q, want %q; failures %v", sum.Own, c.kept, sum.Failures)
			}
		})
	}
}
