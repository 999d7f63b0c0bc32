//go:build slow

package claimsearch

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// place is something that keeps shards: a disk, a bucket or a friend's space. Each fault of a place is one of these methods.
type place interface {
	name() string
	whereabouts() state
	leave()
	comeBack()
	wipe()
	// rot spoils the shard files that it is told to, by their names without a folder.
	rot(hit func(name string) bool)
}

type state int

const (
	present state = iota
	away          // it can come back
	gone          // for good
)

const (
	diskSize = 256 << 20
	films    = "films" // the file that fills a disk
)

// disk is a tmpfs that stays mounted where no path leads, so that it is the same file system whenever it is plugged in.
type disk struct {
	w                    *world
	root                 *os.File
	at                   string // where it is mounted, or was last
	former               string // the path by which the store knows it, if that is another
	state                state
	isFriend, isReadOnly bool
}

// mountEmpty covers a folder. The size 0 is no limit.
func (w *world) mountEmpty(at string, size int) {
	const noLimit = 16 << 30 // a tmpfs without a size reports no free space
	if size == 0 {
		size = noLimit
	}
	w.must(os.MkdirAll(at, 0o700), unix.Mount("tmpfs", at, "tmpfs", 0, fmt.Sprint("mode=700,size=", size)))
}

func (w *world) newDisk(at string) *disk {
	drawer := w.path("drawer", w.fresh("disk"))
	w.mountEmpty(filepath.Join(drawer, "root"), diskSize)
	root, err := os.Open(filepath.Join(drawer, "root"))
	w.must(err)
	w.t.Cleanup(func() { _ = root.Close() })
	w.mountEmpty(drawer, 0)
	d := &disk{w: w, root: root, at: at}
	d.comeBack()
	return d
}

func (w *world) newStoreDisk() *disk {
	d := w.newDisk(w.path(site, "mnt", w.fresh("disk")))
	w.holders = append(w.holders, d)
	return d
}

// inside returns a path on the disk that works wherever the disk is.
func (d *disk) inside(name string) string {
	return fmt.Sprintf("/proc/self/fd/%d/%s", d.root.Fd(), name)
}

func (d *disk) name() string       { return filepath.Base(d.at) }
func (d *disk) String() string     { return d.name() }
func (d *disk) whereabouts() state { return d.state }

func (d *disk) mountAt(at string) {
	d.w.must(os.MkdirAll(at, 0o700), unix.Mount(d.inside(""), at, "", unix.MS_BIND, ""))
}

// showReadOnly mounts the disk once more, at a new path.
func (d *disk) showReadOnly() (at string) {
	at = d.w.path(site, d.w.fresh("found"), d.name())
	d.mountAt(at)
	d.w.must(unix.Mount("", at, "", unix.MS_BIND|unix.MS_REMOUNT|unix.MS_RDONLY, ""))
	return at
}

func (d *disk) comeBack() {
	d.mountAt(d.at)
	d.state = present
}

func (d *disk) leave() {
	d.w.must(unix.Unmount(d.at, unix.MNT_DETACH))
	d.state = away
}

func (d *disk) discard() {
	if d.state == present {
		d.leave()
	}
	d.state = gone
}

// comeUpElsewhere is what a desktop does when the usual name is taken.
func (d *disk) comeUpElsewhere() {
	d.leave()
	d.w.must(os.Remove(d.at))
	d.former, d.at = cmp.Or(d.former, d.at), filepath.Join(filepath.Dir(d.at), d.w.fresh("other"))
	d.comeBack()
}

// setReadOnly does what the kernel does after an error, or undoes it.
func (d *disk) setReadOnly(is bool) {
	flags := uintptr(unix.MS_REMOUNT)
	if d.isReadOnly = is; is {
		flags |= unix.MS_RDONLY
	}
	d.w.must(unix.Mount("", d.at, "", flags, ""))
}

func (d *disk) takesWrites() bool { return d.state == present && !d.isReadOnly }

func (d *disk) wipe() {
	entries, err := os.ReadDir(d.inside(""))
	d.w.must(err)
	for _, e := range entries {
		d.w.must(os.RemoveAll(d.inside(e.Name())))
	}
}

// fill leaves at most so many bytes free.
func (d *disk) fill(left int64) {
	var use unix.Statfs_t
	file, err := os.OpenFile(d.inside(films), os.O_CREATE|os.O_WRONLY, 0o600)
	d.w.must(err)
	defer file.Close()
	info, err := file.Stat()
	d.w.must(err, unix.Statfs(d.inside(""), &use))
	if more := int64(use.Bavail)*int64(use.Bsize) - left; more > 0 {
		d.w.must(unix.Fallocate(int(file.Fd()), 0, info.Size(), more))
	}
}

// deleteFilms reports whether the disk had some.
func (d *disk) deleteFilms() bool { return os.Remove(d.inside(films)) == nil }

// eachShard visits the shard files, whose names are SEGMENT.INDEX.
func (d *disk) eachShard(visit func(path string, info fs.FileInfo)) {
	d.w.must(fs.WalkDir(os.DirFS(d.inside("")), ".", func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() || !strings.Contains("/"+path, "/shards/") {
			return err
		}
		info, err := e.Info()
		if err == nil {
			visit(d.inside(path), info)
		}
		return err
	}))
}

func rowOf(name string) int { return int(name[len(name)-1] - '0') }

// change keeps each file's size and date.
func (d *disk) change(hit func(name string) bool, edit func(name string, content []byte)) {
	d.eachShard(func(path string, info fs.FileInfo) {
		if hit(info.Name()) {
			content, err := os.ReadFile(path)
			d.w.must(err)
			edit(info.Name(), content)
			d.w.must(os.WriteFile(path, content, 0), os.Chtimes(path, info.ModTime(), info.ModTime()))
		}
	})
}

func (d *disk) rot(hit func(name string) bool) {
	d.change(hit, func(_ string, content []byte) { rand.Read(content) })
}

// zeroSector harms another place in each shard of a segment, so the shards together still have all of it.
func (d *disk) zeroSector(hit func(name string) bool) {
	const sector, first, apart = 512, 8 << 10, 16 << 10
	d.change(hit, func(name string, content []byte) { clear(content[first+rowOf(name)*apart:][:sector]) })
}
