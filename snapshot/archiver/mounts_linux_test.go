package archiver

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/snapshottest"
)

// A folder at which a disk was mounted is noticed when it is empty; other empty folders are
// nobody's business.
func TestMounted(t *testing.T) {
	dir := dirForMounts(t)
	disk := filepath.Join(dir, "srv/disk")
	for _, d := range []string{disk, filepath.Join(dir, "srv/spool"), filepath.Join(dir, "srv/blank")} {
		if err := os.MkdirAll(d, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if err := unix.Mount("none", disk, "tmpfs", 0, ""); err != nil {
		t.Skip("mount:", err)
	}
	defer unix.Unmount(disk, unix.MNT_DETACH)
	if err := unix.Mount("none", filepath.Join(dir, "srv/blank"), "tmpfs", 0, ""); err != nil {
		t.Fatal(err)
	}
	defer unix.Unmount(filepath.Join(dir, "srv/blank"), unix.MNT_DETACH)
	snapshottest.PutFile(t, filepath.Join(disk, "photos/1"), "photo")
	var before []string
	look := func() (here, gone []string) {
		a := Archiver{Sink: snapshottest.NewMemStore(), Options: Options{WasMounted: func(path string) bool { return slices.Contains(before, path) }}}
		if _, _, _, err := a.Paths(t.Context(), []string{dir}); err != nil {
			t.Fatal(err)
		}
		if got := snapshot.Texts(a.Omitted().Mounts); !slices.Equal(got, a.MountedSoFar()) {
			t.Errorf("recorded mounts: %q", got)
		}
		return a.Mounted()
	}
	here, gone := look()
	if !slices.Equal(here, []string{disk}) || gone != nil {
		t.Errorf("mounted: %q, gone: %q", here, gone)
	}
	before = here
	if err := unix.Unmount(disk, unix.MNT_DETACH); err != nil {
		t.Fatal(err)
	}
	if here, gone = look(); here != nil || !slices.Equal(gone, before) {
		t.Errorf("mounted: %q, gone: %q", here, gone)
	}
}

// Where a disk was mounted, empty folders do not stand for its files: a service that starts without
// the disk makes them. Nor does an empty file, which says that no disk is mounted there, or what a
// rule leaves out, as that service's log. Other files do.
func TestMountedBefore(t *testing.T) {
	dir := t.TempDir()
	disk := filepath.Join(dir, "disk")
	if err := os.MkdirAll(filepath.Join(disk, "photos/2026"), 0o755); err != nil {
		t.Fatal(err)
	}
	exclude, err := snapshot.NewMatcher([]string{"*.tmp"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		add, text string
		gone      []string
	}{{"", "", []string{disk}}, {"NOT MOUNTED", "", []string{disk}}, {"photos/1.tmp", "photo", []string{disk}}, {"photos/2026/1", "photo", nil}} {
		if c.add != "" {
			snapshottest.PutFile(t, filepath.Join(disk, c.add), c.text)
		}
		a := Archiver{Sink: snapshottest.NewMemStore(), Options: Options{Exclude: exclude, WasMounted: func(path string) bool { return path == disk }}}
		if _, _, _, err := a.Paths(t.Context(), []string{dir}); err != nil {
			t.Fatal(err)
		}
		if here, gone := a.Mounted(); here != nil || !slices.Equal(gone, c.gone) {
			t.Errorf("with %q: mounted: %q, gone: %q", c.add, here, gone)
		}
	}
}

// A disk that fails is missed like one that is not mounted.
func TestMountFails(t *testing.T) {
	f, err := filesys.OpenFolder(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer f.Release()
	run := newArchiving(snapshottest.NewMemStore(), Options{WasMounted: func(string) bool { return true }})
	name := strings.Repeat("x", 300) // of which the system tells nothing
	run.visit(t.Context(), visit{in: f, name: name, parent: run.root})
	if gone := run.mounts.gone; len(gone) != 1 || gone[0] != "/"+name || run.stats().Unread != 1 {
		t.Errorf("%q, %+v", gone, run.stats())
	}
}

// A backup of everything misses no file system of the running system, as /dev/shm when it is
// empty.
func TestMountsOfSystem(t *testing.T) {
	for path, want := range map[string]bool{"/dev/shm": true, "/run/lock": true, "/proc": true, "/run/media/ann/stick": false, "/var/lib/containers/storage/overlay-containers/1/userdata/shm": true, "/srv/dev": false, "/device": false} {
		var m mounts
		if m.enter(&pendingDir{path: path}); (len(m.here) == 0) != want {
			t.Errorf("%s: %d mounts are missed when they are empty", path, len(m.here))
		}
	}
}

// A container that is stopped leaves the folder empty that it ran in: no disk is missing.
func TestMountOfContainer(t *testing.T) {
	disk := t.TempDir() // an overlay cannot be on another one
	if err := unix.Mount("none", disk, "tmpfs", 0, ""); err != nil {
		t.Skip("mount:", err)
	}
	defer unix.Unmount(disk, unix.MNT_DETACH)
	for _, d := range []string{"merged", "diff", "work"} {
		if err := os.Mkdir(filepath.Join(disk, d), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	snapshottest.PutFile(t, filepath.Join(disk, "lower/etc/passwd"), "root")
	options := "lowerdir=" + disk + "/lower,upperdir=" + disk + "/diff,workdir=" + disk + "/work"
	if err := unix.Mount("overlay", disk+"/merged", "overlay", 0, options); err != nil {
		t.Skip("mount an overlay:", err)
	}
	defer unix.Unmount(disk+"/merged", unix.MNT_DETACH)
	a := Archiver{Sink: snapshottest.NewMemStore()}
	if _, _, _, err := a.Paths(t.Context(), []string{disk}); err != nil {
		t.Fatal(err)
	}
	if here, _ := a.Mounted(); here != nil {
		t.Errorf("%q is missed when the container is stopped", here)
	}
}

// A disk that was wiped or replaced is mounted, and is seldom without any name.
func TestMountedDiskHoldsNoData(t *testing.T) {
	for name, c := range map[string]struct {
		name, emptyFile, exclude string
		mode                     os.FileMode
		newRules, missed         bool
	}{
		"new file system":   {mode: 0o755, missed: true},
		"only empty files":  {emptyFile: "/dumps/shop.sql", mode: 0o755, missed: true},
		"temporary files":   {name: "tmp", mode: 0o777 | os.ModeSticky},
		"shared by users":   {name: "mail", mode: 0o777 | os.ModeSticky, missed: true},
		"a part selected":   {exclude: "disk/* !disk/data", mode: 0o755, missed: true},
		"all of it ignored": {exclude: "disk/*", mode: 0o755},

		"newly ignored, with a general exception": {emptyFile: "/film", exclude: "disk/* !keep.o", newRules: true, mode: 0o755},
		"the exception has gone":                  {emptyFile: "/film", exclude: "disk/* !keep.o", mode: 0o755, missed: true},
		"new rules and a new file system":         {exclude: "disk/* !keep.o", newRules: true, mode: 0o755, missed: true},
		"new rules that select a part":            {emptyFile: "/film", exclude: "disk/* !/**/disk/data", newRules: true, mode: 0o755, missed: true},
	} {
		t.Run(name, func(t *testing.T) {
			dir, content := t.TempDir(), t.TempDir()
			f, err := os.Open(content)
			must(t, err)
			defer f.Close()
			if filesys.IsMemory(f) || filesys.IsLayered(f) {
				t.Skip("the temporary folder is not on a disk")
			}
			if err := unix.Mount("none", dir, "tmpfs", 0, ""); err != nil {
				t.Skip("mount:", err)
			}
			defer unix.Unmount(dir, unix.MNT_DETACH)
			disk := dir + "/" + cmp.Or(c.name, "disk")
			must(t, os.Mkdir(disk, 0o755))
			must(t, unix.Mount(content, disk, "", unix.MS_BIND, ""))
			must(t, os.Mkdir(disk+"/lost+found", 0o700))
			must(t, os.Chmod(disk, c.mode))
			if c.emptyFile != "" {
				snapshottest.PutFile(t, disk+c.emptyFile, "")
			}
			a := Archiver{Options: Options{Exclude: snapshottest.Matcher(t, strings.Fields(c.exclude)...), WasMounted: func(p string) bool { return p == disk }}}
			a.Options.NewRules = c.newRules
			_, _, _, err = a.Paths(t.Context(), []string{dir})
			if here, gone := a.Mounted(); err != nil || here != nil || slices.Contains(gone, disk) != c.missed {
				t.Errorf("mounted: %q, gone: %q, %v", here, gone, err)
			}
		})
	}
}

// A folder of the same disk that is mounted below a path counts as a disk.
func TestBindMountOfTheSameDisk(t *testing.T) {
	dir := dirForMounts(t)
	uploads := dir + "/shop/uploads"
	snapshottest.PutFile(t, dir+"/data/photo", "photo")
	snapshottest.PutFile(t, dir+"/shop/web/index", "index")
	must(t, os.Mkdir(uploads, 0o755))
	if err := unix.Mount(dir+"/data", uploads, "", unix.MS_BIND, ""); err != nil {
		t.Skip("mount:", err)
	}
	defer unix.Unmount(uploads, unix.MNT_DETACH)
	f, err := os.Open(uploads)
	must(t, err)
	defer f.Close()
	if _, told := filesys.MountID(unix.AT_FDCWD, uploads); !told || filesys.IsLayered(f) {
		t.Skip("this mount cannot be told from a folder, or is a container's")
	}
	a := Archiver{Sink: snapshottest.NewMemStore()}
	_, _, _, err = a.Paths(t.Context(), []string{dir + "/shop"})
	if here, _ := a.Mounted(); err != nil || !slices.Equal(here, []string{uploads}) {
		t.Errorf("mounted: %q, %v", here, err)
	}
}
