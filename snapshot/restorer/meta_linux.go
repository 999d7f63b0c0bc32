package restorer

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// handle is a thing whose metadata is to be set. It stands for the thing itself
// and not for its name, so that nobody can slip another thing under it.
type handle struct {
	in   *filesys.Folder
	name string
	file *os.File // a file or directory; or with bare set, only a reference
	bare bool     // opened with O_PATH: reachable through /proc alone

	keepsOwner bool // another user may have put it there
}

// openHandle refers to something by name, without following or opening it.
func openHandle(in *filesys.Folder, name string, t snapshot.Type) (handle, error) {
	fd, err := unix.Openat(int(in.Self().Fd()), name, unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return handle{}, err
	}
	h := handle{in: in, name: name, file: os.NewFile(uintptr(fd), name), bare: true}
	info, err := h.file.Stat()
	if err == nil {
		if now, ok := snapshot.TypeOf(info.Mode()); !ok || now != t {
			err = filesys.ErrReplaced
		}
	}
	if err != nil {
		h.close()
		return handle{}, err
	}
	return h, nil
}

func (h handle) close() { h.file.Close() }

func (h handle) fd() int { return int(h.file.Fd()) }

func (h handle) proc() string { return fmt.Sprintf("/proc/self/fd/%d", h.fd()) }

// applyMeta sets owner, extended attributes, mode and times, in this order: a change
// of owner clears setuid bits and capabilities, and a read-only mode forbids
// attributes. ACLs and attributes of users that the node does not have are removed: the
// target's folders may have handed them down. Everything is tried, and note gets
// each result.
func (r *restoring) applyMeta(h handle, n *snapshot.Node, note func(what string, err error)) {
	uid, gid := r.owners.of(n)
	var owned bool
	switch {
	case h.keepsOwner:
	case r.asRoot:
		err := unix.Fchownat(h.fd(), "", int(uid), int(gid), unix.AT_EMPTY_PATH)
		owned = err == nil
		note("owner", err)
	default:
		owned = h.setGroup(gid) && uid == int64(os.Geteuid())
	}
	if n.Type != snapshot.Symlink {
		note("extended attributes", h.removeXattrs(n))
	}
	for _, x := range slices.Backward(n.Xattrs) { // user.* first: an ACL sets the mode too
		if name := string(x.Name); r.asRoot || !privileged(name) {
			what := "extended attributes"
			if strings.HasPrefix(name, aclXattrs) {
				what = "ACL"
			}
			note(what, h.setXattr(name, x.Value))
		}
	}
	if n.Type != snapshot.Symlink {
		mode := n.Mode
		if !owned && n.Type != snapshot.Dir {
			mode &^= unix.S_ISUID | unix.S_ISGID // they would mean another owner
		}
		note("mode", h.chmod(uint32(mode)))
	}
	note("time", h.setTime(n.MTime))
}

// setGroup reports whether the thing has the group now. Users may choose among their own groups.
func (h handle) setGroup(gid int64) bool {
	var st unix.Stat_t
	if unix.Fstat(h.fd(), &st) == nil && int64(st.Gid) == gid {
		return true // a needless change would clear capabilities
	}
	return unix.Fchownat(h.fd(), "", -1, int(gid), unix.AT_EMPTY_PATH) == nil
}

// aclXattrs begin the names of the attributes that hold POSIX ACLs.
const aclXattrs = "system.posix_acl_"

// removeXattrs removes the ACLs and attributes of users that a node does not have. What the
// system itself has set stays, as security labels.
func (h handle) removeXattrs(n *snapshot.Node) error {
	keys, err := filesys.ReadGrowing(h.listXattrs)
	if err != nil {
		return nil // a file system without them
	}
	for key := range strings.SplitSeq(string(keys), "\x00") {
		if !strings.HasPrefix(key, "user.") && !strings.HasPrefix(key, aclXattrs) {
			continue
		}
		if slices.ContainsFunc(n.Xattrs, func(x snapshot.Xattr) bool { return string(x.Name) == key }) {
			continue
		}
		if failed := h.removeXattr(key); failed != nil && failed != unix.ENODATA {
			err = failed
		}
	}
	return err
}

func (h handle) listXattrs(p []byte) (int, error) {
	if h.bare {
		return unix.Listxattr(h.proc(), p)
	}
	return unix.Flistxattr(h.fd(), p)
}

func (h handle) removeXattr(name string) error {
	if h.bare {
		return unix.Removexattr(h.proc(), name)
	}
	return unix.Fremovexattr(h.fd(), name)
}

// privileged attributes are for root alone.
func privileged(name string) bool {
	return strings.HasPrefix(name, "security.") || strings.HasPrefix(name, "trusted.")
}

// setXattr also succeeds on a read-only file that was kept and has the value already.
func (h handle) setXattr(name string, value []byte) error {
	if !h.bare {
		return unix.Fsetxattr(h.fd(), name, value, 0)
	}
	has, err := filesys.ReadGrowing(func(p []byte) (int, error) { return unix.Getxattr(h.proc(), name, p) })
	if err == nil && bytes.Equal(has, value) {
		return nil
	}
	return unix.Setxattr(h.proc(), name, value, 0)
}

func (h handle) chmod(mode uint32) error {
	if !h.bare {
		return unix.Fchmod(h.fd(), mode)
	}
	err := unix.Fchmodat(h.fd(), "", mode, unix.AT_EMPTY_PATH)
	if err != nil { // not before Linux 6.6
		err = unix.Chmod(h.proc(), mode)
	}
	return err
}

// setTime goes by name, and never through a link: older kernels cannot do it by
// descriptor for all types. The time of access becomes today's, and is not left out:
// file systems in user space may ignore a call that sets one time only.
func (h handle) setTime(t snapshot.Time) error {
	mtime, err := unix.TimeToTimespec(t.Time())
	if err != nil {
		return err
	}
	now, err := unix.TimeToTimespec(time.Now())
	if err != nil {
		return err
	}
	ts := []unix.Timespec{now, mtime}
	return unix.UtimesNanoAt(int(h.in.Self().Fd()), h.name, ts, unix.AT_SYMLINK_NOFOLLOW)
}

// mkdirUnfinished makes a folder with unfinishedMode, in one step.
func mkdirUnfinished(f *filesys.Folder, name string) error {
	if unix.Mkdirat(int(f.Self().Fd()), name, uint32(snapshot.ModeBits(unfinishedMode))) == nil {
		return nil
	}
	return f.Root().Mkdir(name, ownerRights) // a disk may refuse the sticky bit
}

// makeSpecial makes a device, a pipe or a socket.
func makeSpecial(in *filesys.Folder, name string, n *snapshot.Node) error {
	kinds := map[snapshot.Type]uint32{snapshot.Fifo: unix.S_IFIFO, snapshot.Socket: unix.S_IFSOCK, snapshot.Char: unix.S_IFCHR, snapshot.Block: unix.S_IFBLK}
	dev := unix.Mkdev(uint32(n.Dev>>32), uint32(n.Dev&snapshot.MaxID))
	err := unix.Mknodat(int(in.Self().Fd()), name, kinds[n.Type]|0o600, int(dev))
	if err != nil {
		return fmt.Errorf("make %s: %w", n.Type, err)
	}
	return nil
}

// hardLink gives the file at a path in the target a further name. It follows no link on the way to either.
func (r *restoring) hardLink(first string, in *place, name string) error {
	dir, file := path.Split(first)
	from, err := r.folderAt(strings.TrimSuffix(dir, "/"))
	if err != nil {
		return err
	}
	defer from.Release()
	for {
		if err := unix.Linkat(int(from.Self().Fd()), file, int(in.folder.Self().Fd()), name, 0); !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}

// dropCache makes what is read next come from the disk, as far as it has been
// written there.
func dropCache(f *os.File) {
	unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED)
}

// flushesAll says that syncAll makes the data of all files durable.
const flushesAll = true

// syncAll writes back everything on the file system of that folder.
func syncAll(dir *os.File) error {
	if err := unix.Syncfs(int(dir.Fd())); err != nil {
		return fmt.Errorf("write back the target: %w", err)
	}
	return nil
}

// ownFlush reports whether files have to be flushed one by one: what a program in user space
// makes of a file system hears of no other way.
func ownFlush(dir *os.File) bool {
	var st unix.Statfs_t
	return unix.Fstatfs(int(dir.Fd()), &st) == nil && st.Type == unix.FUSE_SUPER_MAGIC
}
