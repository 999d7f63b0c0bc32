package powercut

import (
	"bytes"
	"io/fs"
	"sync"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// recorder notes each change of a file system before the caller hears that it is done.
type recorder struct {
	fuse.RawFileSystem

	mu      sync.Mutex
	events  []event
	last    fileID
	byNode  map[uint64]fileID // the kernel may forget a node, and look it up under a new number
	byInode map[uint64]fileID // the backing file system may use an inode again
}

type cancel = <-chan struct{}

func newRecorder(backing fuse.RawFileSystem) *recorder {
	return &recorder{RawFileSystem: backing, last: rootID, byNode: map[uint64]fileID{fuse.FUSE_ROOT_ID: rootID}, byInode: map[uint64]fileID{}}
}

// take returns the events since its last call.
func (r *recorder) take() []event {
	r.mu.Lock()
	defer r.mu.Unlock()
	events := r.events
	r.events = nil
	return events
}

// ifDone calls note under the lock if an operation has succeeded.
func (r *recorder) ifDone(status fuse.Status, note func()) fuse.Status {
	if status.Ok() {
		r.mu.Lock()
		defer r.mu.Unlock()
		note()
	}
	return status
}

func (r *recorder) add(e event)                          { r.events = append(r.events, e) }
func (r *recorder) entry(node uint64, name string) entry { return entry{r.byNode[node], name} }

func (r *recorder) created(folder uint64, name string, out *fuse.EntryOut, target string) {
	r.last++
	r.byNode[out.NodeId], r.byInode[out.Ino] = r.last, r.last
	r.add(event{Op: opCreate, File: r.last, To: r.entry(folder, name), Attr: attributesOf(&out.Attr), Data: []byte(target)})
}

func (r *recorder) changed(what op, node, offset uint64, data []byte) {
	r.add(event{Op: what, File: r.byNode[node], Offset: int64(offset), Data: data, Attr: attributes{Modified: time.Now()}})
}

func attributesOf(a *fuse.Attr) attributes {
	mode := fs.FileMode(a.Mode).Perm()
	switch {
	case a.IsDir():
		mode |= fs.ModeDir
	case a.IsSymlink():
		mode |= fs.ModeSymlink
	case !a.IsRegular():
		mode |= fs.ModeIrregular
	}
	return attributes{Mode: mode, UID: int(a.Uid), GID: int(a.Gid), Modified: a.ModTime()}
}

func (r *recorder) Lookup(c cancel, in *fuse.InHeader, name string, out *fuse.EntryOut) fuse.Status {
	return r.ifDone(r.RawFileSystem.Lookup(c, in, name, out), func() { r.byNode[out.NodeId] = r.byInode[out.Ino] })
}

func (r *recorder) Create(c cancel, in *fuse.CreateIn, name string, out *fuse.CreateOut) fuse.Status {
	in.Flags &^= syscall.O_DIRECT // the server's buffers are not aligned
	return r.ifDone(r.RawFileSystem.Create(c, in, name, out), func() { r.created(in.NodeId, name, &out.EntryOut, "") })
}

func (r *recorder) Open(c cancel, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	in.Flags &^= syscall.O_DIRECT
	return r.RawFileSystem.Open(c, in, out)
}

func (r *recorder) Mkdir(c cancel, in *fuse.MkdirIn, name string, out *fuse.EntryOut) fuse.Status {
	return r.ifDone(r.RawFileSystem.Mkdir(c, in, name, out), func() { r.created(in.NodeId, name, out, "") })
}

func (r *recorder) Mknod(c cancel, in *fuse.MknodIn, name string, out *fuse.EntryOut) fuse.Status {
	return r.ifDone(r.RawFileSystem.Mknod(c, in, name, out), func() { r.created(in.NodeId, name, out, "") })
}

func (r *recorder) Symlink(c cancel, in *fuse.InHeader, target, name string, out *fuse.EntryOut) fuse.Status {
	return r.ifDone(r.RawFileSystem.Symlink(c, in, target, name, out), func() { r.created(in.NodeId, name, out, target) })
}

func (r *recorder) Link(c cancel, in *fuse.LinkIn, name string, out *fuse.EntryOut) fuse.Status {
	return r.ifDone(r.RawFileSystem.Link(c, in, name, out), func() {
		r.byNode[out.NodeId] = r.byNode[in.Oldnodeid]
		r.add(event{Op: opLink, File: r.byNode[in.Oldnodeid], To: r.entry(in.NodeId, name)})
	})
}

func (r *recorder) Unlink(c cancel, in *fuse.InHeader, name string) fuse.Status {
	return r.ifDone(r.RawFileSystem.Unlink(c, in, name), func() { r.add(event{Op: opRemove, From: r.entry(in.NodeId, name)}) })
}

func (r *recorder) Rmdir(c cancel, in *fuse.InHeader, name string) fuse.Status {
	return r.ifDone(r.RawFileSystem.Rmdir(c, in, name), func() { r.add(event{Op: opRemove, From: r.entry(in.NodeId, name)}) })
}

func (r *recorder) Rename(c cancel, in *fuse.RenameIn, from, to string) fuse.Status {
	what := opRename
	if in.Flags&unix.RENAME_EXCHANGE != 0 {
		what = opExchange
	}
	return r.ifDone(r.RawFileSystem.Rename(c, in, from, to), func() {
		r.add(event{Op: what, From: r.entry(in.NodeId, from), To: r.entry(in.Newdir, to)})
	})
}

func (r *recorder) SetAttr(c cancel, in *fuse.SetAttrIn, out *fuse.AttrOut) fuse.Status {
	return r.ifDone(r.RawFileSystem.SetAttr(c, in, out), func() {
		if size, ok := in.GetSize(); ok {
			r.changed(opTruncate, in.NodeId, size, nil)
			return
		}
		r.add(event{Op: opSetAttr, File: r.byNode[in.NodeId], Attr: attributesOf(&out.Attr)})
	})
}

func (r *recorder) Write(c cancel, in *fuse.WriteIn, data []byte) (uint32, fuse.Status) {
	n, status := r.RawFileSystem.Write(c, in, data)
	return n, r.ifDone(status, func() { r.changed(opWrite, in.NodeId, in.Offset, bytes.Clone(data[:n])) })
}

// Fsync only notes the flush: the backing folder need not survive anything.
func (r *recorder) Fsync(_ cancel, in *fuse.FsyncIn) fuse.Status {
	return r.ifDone(fuse.OK, func() { r.add(event{Op: opFlush, File: r.byNode[in.NodeId]}) })
}

func (r *recorder) FsyncDir(c cancel, in *fuse.FsyncIn) fuse.Status { return r.Fsync(c, in) }

// The other ways to change a file are refused, as many file systems refuse them. Callers then write.

func (*recorder) Fallocate(cancel, *fuse.FallocateIn) fuse.Status             { return fuse.ENOSYS }
func (*recorder) Tmpfile(cancel, *fuse.CreateIn, *fuse.CreateOut) fuse.Status { return fuse.ENOSYS }

func (*recorder) CopyFileRange(cancel, *fuse.CopyFileRangeIn) (uint32, fuse.Status) {
	return 0, fuse.ENOSYS
}

func (*recorder) Writev(cancel, *fuse.WriteIn, [][]byte) (uint32, fuse.Status) { return 0, fuse.ENOSYS }

func (*recorder) Ioctl(cancel, *fuse.IoctlIn, []byte, *fuse.IoctlOut, []byte) fuse.Status {
	return fuse.Status(syscall.ENOTTY)
}
