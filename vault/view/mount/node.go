//go:build linux || darwin

package mount

import (
	"context"
	"hash/maphash"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"holdfast/vault/view/tree"
)

// volume is what the nodes of one mount have in common.
type volume struct {
	t          *tree.Tree
	seed       maphash.Seed
	shared     bool        // other users are admitted
	opensAlone atomic.Bool // the kernel can open files without a request
}

// node is an entry that the kernel knows.
type node struct {
	fs.Inode
	*volume
	entry tree.Entry
	top   uint64 // the inode number of its snapshot's folder

	opening sync.Once
	opened  *tree.File
}

// The library finds methods by assertion, so a wrong signature would go unnoticed.
var _ interface {
	fs.NodeLookuper
	fs.NodeGetattrer
	fs.NodeAccesser
	fs.NodeReadlinker
	fs.NodeStatfser
	fs.NodeGetxattrer
	fs.NodeListxattrer
	fs.NodeOpener
	fs.NodeReader
	fs.NodeLseeker
	fs.NodeFlusher
	fs.NodeOpendirHandler
} = (*node)(nil)

var _ fs.FileLookuper = (*openDir)(nil)

// lifetime is how long the kernel may remember what a node has answered. Snapshots never change.
func (n *node) lifetime() time.Duration {
	if n.entry.Snapshot == nil {
		return time.Second
	}
	return time.Hour
}

// number returns a child's inode number. Hard links within a snapshot share one. A name that has come to mean
// another snapshot or another target gets a new one, since the kernel never reads a link twice.
func (n *node) number(e tree.Entry) uint64 {
	id := struct {
		in                     uint64
		name, snapshot, target string
		link                   [32]byte
	}{in: n.StableAttr().Ino, name: e.Name}
	if e.Node.Linked() {
		id.in, id.name, id.link = n.top, "", e.Node.HardLinkKey()
	} else if s := e.Follow().Snapshot; s != nil && n.entry.Snapshot == nil {
		id.snapshot = s.ID()
		id.target = string(e.Node.Target)
	}
	return maphash.Comparable(n.seed, id)>>1 + 2 // 0, 1 and the highest are reserved
}

// Lookup implements fs.NodeLookuper.
func (n *node) Lookup(ctx context.Context, name string, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	ctx, done := request(ctx)
	defer done()
	e, err := n.t.Lookup(ctx, n.entry, name)
	if err != nil {
		return nil, errno(ctx, err)
	}
	e.Name = name // a snapshot has two names in ids, and a folder cannot have hard links
	return n.child(ctx, e, out), 0
}

// child makes the node of one of a folder's entries, and describes it.
func (n *node) child(ctx context.Context, e tree.Entry, out *fuse.EntryOut) *fs.Inode {
	child, number := &node{volume: n.volume, entry: e, top: n.top}, n.number(e)
	if n.entry.Snapshot == nil {
		child.top = number
	}
	child.describe(&out.Attr)
	out.SetEntryTimeout(n.lifetime())
	out.SetAttrTimeout(child.lifetime())
	return n.NewInode(ctx, child, fs.StableAttr{Mode: kind(e), Ino: number})
}

// Getattr implements fs.NodeGetattrer.
func (n *node) Getattr(_ context.Context, _ fs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	n.describe(&out.Attr)
	out.SetTimeout(n.lifetime())
	return 0
}

// Access implements fs.NodeAccesser. The kernel asks only in a private mount, whose user reads everything.
func (n *node) Access(_ context.Context, mask uint32) syscall.Errno {
	switch {
	case mask&unix.W_OK != 0:
		return syscall.EROFS
	case mask&unix.X_OK != 0 && !n.entry.IsDir() && n.entry.Node.Mode&0o111 == 0:
		return syscall.EACCES
	}
	return 0
}

// Readlink implements fs.NodeReadlinker.
func (n *node) Readlink(context.Context) ([]byte, syscall.Errno) {
	if len(n.entry.Node.Target) >= unix.PathMax {
		return nil, syscall.ENAMETOOLONG
	}
	return n.entry.Node.Target, 0
}

// Statfs implements fs.NodeStatfser.
func (n *node) Statfs(_ context.Context, out *fuse.StatfsOut) syscall.Errno {
	out.Bsize, out.Frsize, out.NameLen = 4096, 4096, 255
	return 0
}
