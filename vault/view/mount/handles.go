//go:build linux || darwin

package mount

import (
	"context"
	"errors"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"holdfast/vault/view/tree"
)

// interruptAfter is how long a request ignores signals. Few programs expect EINTR from a file, but
// Ctrl-C must end one that waits for the network.
const interruptAfter = 2 * time.Second

func request(kernel context.Context) (_ context.Context, done func()) {
	interrupted := kernel.Done()
	ctx, cancel := context.WithCancel(context.WithoutCancel(kernel))
	timer := time.AfterFunc(interruptAfter, func() {
		select {
		case <-interrupted:
			cancel()
		case <-ctx.Done():
		}
	})
	return ctx, func() { timer.Stop(); cancel() }
}

func errno(ctx context.Context, err error) syscall.Errno {
	switch {
	case err == nil:
		return 0
	case errors.Is(err, tree.ErrNotFound):
		return syscall.ENOENT
	case ctx.Err() != nil:
		return syscall.EINTR
	}
	return syscall.EIO
}

// Open implements fs.NodeOpener. No file has a handle. ENOSYS tells a kernel that can do without to open and
// release files by itself, which leaves one request for a small file.
func (n *node) Open(_ context.Context, flags uint32) (fs.FileHandle, uint32, syscall.Errno) {
	if flags&syscall.O_ACCMODE != syscall.O_RDONLY {
		return nil, 0, syscall.EROFS
	}
	if n.opensAlone.Load() {
		return nil, 0, syscall.ENOSYS
	}
	return nil, fuse.FOPEN_KEEP_CACHE, 0
}

// Flush implements fs.NodeFlusher. After ENOSYS, the kernel does not ask at each close.
func (n *node) Flush(context.Context, fs.FileHandle) syscall.Errno {
	if n.opensAlone.Load() {
		return syscall.ENOSYS
	}
	return 0
}

// file returns the reader that all users of a node share.
func (n *node) file() *tree.File {
	n.opening.Do(func() { n.opened = n.t.Open(n.entry) })
	return n.opened
}

// Read implements fs.NodeReader. It gives all or nothing: the kernel takes a short answer for the end
// of the file, and fills the rest with zeros.
func (n *node) Read(ctx context.Context, _ fs.FileHandle, dest []byte, off int64) (fuse.ReadResult, syscall.Errno) {
	ctx, done := request(ctx)
	defer done()
	dest = dest[:max(0, min(int64(len(dest)), n.entry.Node.Size-off))]
	if _, err := n.file().ReadAt(ctx, dest, off); err != nil {
		return nil, errno(ctx, err)
	}
	return fuse.ReadResultData(dest), 0
}

// Lseek implements fs.NodeLseeker, so that copies keep their holes.
func (n *node) Lseek(_ context.Context, _ fs.FileHandle, off uint64, whence uint32) (uint64, syscall.Errno) {
	size := n.entry.Node.Size
	begin, end := n.file().DataFrom(int64(off))
	switch {
	case off >= uint64(size), whence == unix.SEEK_DATA && begin == size:
		return 0, syscall.ENXIO
	case whence == unix.SEEK_DATA:
		return max(off, uint64(begin)), 0
	case whence != unix.SEEK_HOLE:
		return 0, syscall.EINVAL
	case off < uint64(begin):
		return off, 0
	}
	return uint64(end), 0
}

type openDir struct {
	n      *node
	cursor *tree.Cursor
	given  uint64
	last   tree.Entry // that was given

	midway bool          // the answer that the library is filling has an entry
	owed   syscall.Errno // has cut the last answer short, and is the next one
}

// OpendirHandle implements fs.NodeOpendirHandler.
func (n *node) OpendirHandle(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	return &openDir{n: n, cursor: n.t.Cursor(n.entry)}, 0, 0
}

// Readdirent implements fs.FileReaddirenter. An error midway only ends the answer; the kernel asks until
// one is empty. The library would keep such an error, and return it in place of one entry of every later
// answer: a program that goes on after EINTR would miss files.
func (d *openDir) Readdirent(ctx context.Context) (*fuse.DirEntry, syscall.Errno) {
	if failed := d.owed; failed != 0 {
		d.owed = 0
		return nil, failed
	}
	e, failed := d.next(ctx)
	if d.midway {
		if failed != syscall.EINTR { // the short answer has let the signal through
			d.owed = failed
		}
		failed = 0
	}
	d.midway = e != nil
	return e, failed
}

func (d *openDir) next(ctx context.Context) (*fuse.DirEntry, syscall.Errno) {
	if d.given < 2 {
		d.given++
		return &fuse.DirEntry{Name: ".."[:d.given], Mode: syscall.S_IFDIR, Off: d.given}, 0
	}
	ctx, done := request(ctx)
	defer done()
	e, ok, err := d.cursor.Next(ctx)
	if !ok {
		return nil, errno(ctx, err)
	}
	d.given, d.last = d.given+1, e
	return &fuse.DirEntry{Name: e.Name, Mode: kind(e), Ino: d.n.number(e), Off: d.given}, 0
}

// Lookup implements fs.FileLookuper, so that a listing does not search for the entry that it has just given.
func (d *openDir) Lookup(ctx context.Context, name string, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	if name != d.last.Name { // the library repeats an interrupted answer
		return d.n.Lookup(ctx, name, out)
	}
	return d.n.child(ctx, d.last, out), 0
}

// Seekdir implements fs.FileSeekdirer.
func (d *openDir) Seekdir(ctx context.Context, off uint64) syscall.Errno {
	d.midway, d.owed = false, 0
	if off < d.given {
		d.cursor, d.given = d.n.t.Cursor(d.n.entry), 0
	}
	for d.given < off {
		if e, failed := d.next(ctx); e == nil {
			return failed
		}
	}
	return 0
}
