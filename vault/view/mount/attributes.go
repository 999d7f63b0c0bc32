//go:build linux || darwin

package mount

import (
	"context"
	"os"
	"path"
	"slices"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"holdfast/snapshot"
	"holdfast/vault/view/tree"
)

const readSize = 128 << 10

func kind(e tree.Entry) uint32 {
	switch e.Node.Type {
	case snapshot.Dir:
		return syscall.S_IFDIR
	case snapshot.Symlink:
		return syscall.S_IFLNK
	case snapshot.Fifo:
		return syscall.S_IFIFO
	case snapshot.Socket:
		return syscall.S_IFSOCK
	case snapshot.Char:
		return syscall.S_IFCHR
	case snapshot.Block:
		return syscall.S_IFBLK
	default:
		return syscall.S_IFREG
	}
}

// describe fills in what stat shows, which in a shared mount also decides who may read. Only what was read
// from a Unix file system has a ctime at the top of its snapshot. Elsewhere the mode may be made up, or
// the private folder above may be missing.
//
// SPEC: Dumps, backups from Windows and imported snapshots are open to their stored owner only
func (n *node) describe(a *fuse.Attr) {
	e := n.entry
	storedAttributes(e, a)
	atTop := e.Snapshot != nil && e.Path != "/" && path.Dir(e.Path) == "/"
	private := e.Snapshot != nil && e.Path == "/" && e.Snapshot.Info.Private
	if n.shared && (private || atTop && e.Node.CTime == (snapshot.Time{})) {
		a.Mode &^= 0o077
	}
}

// storedAttributes converts an entry. The number of a file's names is not stored: 2 makes cp and tar look
// for the others, and 1 tells find that a folder's count means nothing.
func storedAttributes(e tree.Entry, a *fuse.Attr) {
	n := e.Node
	a.Mode, a.Nlink, a.Blksize = kind(e)|uint32(n.Mode), 1, readSize
	if n.Linked() {
		a.Nlink = 2
	}
	a.Uid, a.Gid = uint32(n.UID), uint32(n.GID)
	if e.Snapshot == nil || e.Path == "/" {
		a.Uid, a.Gid = uint32(os.Getuid()), uint32(os.Getgid())
	}
	a.Size, a.Blocks = uint64(n.Size)+uint64(len(n.Target)), 0
	for pair := range slices.Chunk(n.Data(), 2) {
		a.Blocks += (uint64(pair[1]) + 511) / 512
	}
	a.Rdev = uint32(unix.Mkdev(uint32(n.Dev>>32), uint32(n.Dev)))
	modified, changed := n.MTime.Time(), n.CTime.Time()
	if n.CTime == (snapshot.Time{}) {
		changed = modified
	}
	a.SetTimes(&modified, &modified, &changed)
}

// Getxattr implements fs.NodeGetxattrer.
func (n *node) Getxattr(_ context.Context, name string, dest []byte) (uint32, syscall.Errno) {
	for _, x := range n.entry.Node.Xattrs {
		if string(x.Name) == name {
			return fill(dest, x.Value)
		}
	}
	return 0, fs.ENOATTR
}

// Listxattr implements fs.NodeListxattrer.
func (n *node) Listxattr(_ context.Context, dest []byte) (uint32, syscall.Errno) {
	var names []byte
	for _, x := range n.entry.Node.Xattrs {
		names = append(append(names, x.Name...), 0)
	}
	return fill(dest, names)
}

func fill(dest, value []byte) (uint32, syscall.Errno) {
	if copy(dest, value) < len(value) {
		return uint32(len(value)), syscall.ERANGE
	}
	return uint32(len(value)), 0
}
