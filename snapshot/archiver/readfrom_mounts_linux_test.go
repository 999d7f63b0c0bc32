package archiver

import (
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/internal/dev/effort"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// bind shows a folder at another place, without what is mounted in it: so does a snapshot.
func bind(t *testing.T, from, at string) {
	must(t, os.MkdirAll(at, 0o755))
	if err := unix.Mount(from, at, "", unix.MS_BIND, ""); err != nil {
		t.Skip("mount:", err)
	}
	t.Cleanup(func() { unix.Unmount(at, unix.MNT_DETACH) })
	must(t, unix.Mount("", at, "", unix.MS_PRIVATE, ""))
}

func TestMountsBelowASnapshotAreReadLive(t *testing.T) {
	for name, c := range map[string]struct {
		frozen, given, exclude  string
		oneSystem, showsUploads bool
		files, live             string
	}{
		"plain":                        {files: "disk/film page web/uploads/inner/deep web/uploads/photo", live: "disk web/uploads"},
		"excluded":                     {exclude: "uploads", files: "disk/film page", live: "disk"},
		"one file system":              {oneSystem: true, files: "page"},
		"a path in the mount":          {given: "/web/uploads/inner", files: "web/uploads/inner/deep", live: "web/uploads"},
		"the snapshot shows one":       {showsUploads: true, exclude: "inner", files: "disk/film page web/uploads/photo", live: "disk"},
		"the snapshot is below":        {frozen: "/shop/snap", exclude: "web", files: "disk/film page", live: "disk"},
		"the snapshot is in a mount":   {frozen: "/shop/disk/snap", exclude: "web", files: "disk/film page", live: "disk"},
		"a preview without a snapshot": {frozen: "/shop", exclude: "inner", files: "disk/film page web/uploads/photo", live: "disk web/uploads"},
	} {
		t.Run(name, func(t *testing.T) {
			dir, m := dirForMounts(t), snapshottest.NewMemStore()
			shop, frozen := dir+"/shop", dir+"/snap"
			for _, mount := range []string{"/disk", "/web/uploads", "/web/uploads/inner"} {
				mountMemory(t, shop+mount)
			}
			for _, file := range []string{"page", "disk/film", "web/uploads/photo", "web/uploads/inner/deep"} {
				snapshottest.PutFile(t, shop+"/"+file, "data")
			}
			if c.frozen != "" {
				frozen = dir + c.frozen
			}
			if frozen != shop {
				bind(t, shop, frozen)
			}
			if c.showsUploads {
				bind(t, shop+"/web/uploads", frozen+"/web/uploads")
			}
			a := Archiver{Sink: m, Options: Options{
				ReadFrom: map[string]string{shop: frozen}, Exclude: snapshottest.Matcher(t, strings.Fields(c.exclude)...), OneFileSystem: c.oneSystem,
			}}
			root, stats, _, err := a.Paths(t.Context(), []string{shop + c.given})
			must(t, err)
			short := func(all []string) string { return strings.ReplaceAll(strings.Join(all, " "), shop+"/", "") }
			files, notes := short(storedFiles(t, m, root)["data"]), a.Notes()
			if files != c.files || short(snapshot.Texts(notes.ReadLive)) != c.live || stats.Unread > 0 || len(notes.Unshown) > 0 || c.oneSystem != (len(notes.Mounts) == 2) {
				t.Errorf("stored %q, live %q, unshown %q, left out %q, %+v", files, notes.ReadLive, notes.Unshown, notes.Mounts, stats)
			}
		})
	}
}

// A snapshot that was not mounted must still count as an empty source.
func TestAMountWithoutAFolderInTheSnapshotIsNamed(t *testing.T) {
	dir := dirForMounts(t)
	mountMemory(t, dir+"/shop/uploads")
	snapshottest.PutFile(t, dir+"/shop/uploads/photo", "data")
	must(t, os.Mkdir(dir+"/snap", 0o700))
	a := Archiver{Options: Options{ReadFrom: map[string]string{dir + "/shop": dir + "/snap"}}}
	_, _, _, err := a.Paths(t.Context(), []string{dir + "/shop"})
	if bare, _ := a.Bare(); err != nil || len(bare) != 1 || !slices.Equal(snapshot.Texts(a.Notes().Unshown), []string{dir + "/shop/uploads"}) {
		t.Errorf("bare %q, unshown %q, %v", bare, a.Notes().Unshown, err)
	}
}

func TestAnExcludedDeadMountBelowASnapshotGetsNoCall(t *testing.T) {
	effort.Slow(t)
	dir, frozen := besideDeadMount(t), t.TempDir()
	bind(t, dir, frozen)
	a := Archiver{Options: Options{ReadFrom: map[string]string{dir: frozen}, Exclude: snapshottest.Matcher(t, "doc")}}
	if _, stats, _, err := a.Paths(t.Context(), []string{dir}); err != nil || stats.Files != 2 || len(a.Notes().Stalled) > 0 {
		t.Errorf("%+v, %+v, %v", stats, a.Notes(), err)
	}
}
