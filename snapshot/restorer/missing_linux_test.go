package restorer

import (
	"fmt"
	"os"
	"syscall"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

func modeAndOwner(t *testing.T, path string) string {
	t.Helper()
	var st syscall.Stat_t
	must(t, syscall.Lstat(path, &st))
	return fmt.Sprintf("%o %d", st.Mode&0o7777, st.Uid)
}

func TestMissingFoldersAreMadeAsTheSnapshotHasThem(t *testing.T) {
	snapshottest.NeedRoot(t)
	const own, private, untouched = "551 4321", "700 0", "750 0"
	for _, c := range []struct {
		path, target string
		want         map[string]string
	}{
		{"/site/images/logo.png", "/site/images/logo.png", map[string]string{"/site": own, "/site/images": own}},
		{"/site/images/logo.png", "/site/images/", map[string]string{"/site": own, "/site/images": own}},
		{"/site/images/logo.png", "/site/old/logo.png", map[string]string{"/site": own, "/site/old": private}},
		{"/site/images/logo.png", "/linked/site/images/old.png", map[string]string{"/site": own, "/site/images": own}},
		{"/site/images/logo.png", "/copy/images/logo.png", map[string]string{"/copy": private, "/copy/images": private}},
		{"/site/images", "/site/images", map[string]string{"/site": own, "/site/images": own}},
	} {
		m, dir := snapshottest.NewMemStore(), t.TempDir()
		root := m.TreeAt(t, dir+"/site/images", snapshot.Node{Mode: 0o551, UID: 4321}, m.PutFile(t, "logo.png", []byte("stored")))
		must(t, os.Chmod(dir, 0o750))
		must(t, os.Symlink(".", dir+"/linked"))
		c.want[""] = untouched
		if sum := restore(t, m, root, dir+c.path, Options{Target: dir + c.target}); len(sum.Unset) > 0 {
			t.Errorf("to %s: %+v", c.target, sum.Unset)
		}
		for folder, want := range c.want {
			if got := modeAndOwner(t, dir+folder); got != want {
				t.Errorf("to %s: %q has mode and owner %s, want %s", c.target, folder, got, want)
			}
		}
	}
}
