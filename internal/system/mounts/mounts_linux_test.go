package mounts

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func makeDirs(t *testing.T, names ...string) string {
	top := t.TempDir()
	for _, name := range names {
		if err := os.MkdirAll(filepath.Join(top, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return top
}

func TestMountPointsWithoutTheirDisks(t *testing.T) {
	top := makeDirs(t, "my disk/old", "mnt/empty", "mnt/used/store", "plain")
	listed := listedIn("# UUID=0 " + top + "/plain\nUUID=1 " + top + `/my\040disk/ ext4 nofail 0 2` + "\nproc /proc proc\n")
	for path, want := range map[string]string{
		"/my disk/old": "/my disk", "/mnt/empty": "/mnt/empty", "/mnt/empty/store": "/mnt/empty", "/mnt/none": "/mnt/none",
		"/mnt/used/store": "", "/plain": "",
	} {
		if got := strings.TrimPrefix(missing(top+path, listed, []string{top + "/mnt"}), top); got != want {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
	if got := missing("/proc/sys", listed, nil); got != "" {
		t.Errorf("%s is mounted", got)
	}
}

func TestMountPointsAreNamedThroughLinks(t *testing.T) {
	top := makeDirs(t, "var/mnt/backup", "var/disk")
	for link, target := range map[string]string{"mnt": "var/mnt", "disk": top + "/var/disk", "chain": "disk", "loop": "loop"} {
		if err := os.Symlink(target, filepath.Join(top, link)); err != nil {
			t.Fatal(err)
		}
	}
	got := withoutLinks([]string{top + "/mnt/backup", top + "/mnt", top + "/chain", top + "/loop", "none"})
	if want := []string{top + "/var/mnt/backup", top + "/var/mnt", top + "/var/disk", top + "/loop", "none"}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func FuzzMountTable(f *testing.F) {
	f.Add("UUID=1 /mnt/my\\040disk ext4 nofail 0 2\n")
	f.Fuzz(func(t *testing.T, table string) {
		if points := listedIn(table); len(points) > strings.Count(table, "\n")+1 || slices.Contains(points, "") {
			t.Errorf("got %q", points)
		}
	})
}
