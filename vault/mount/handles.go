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

	"holdfast/vault/tree"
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

type openFile struct {
	file *tree.File
	size int64
}

// Open implements fs.NodeOpener.
func (n *node) Open(_ context.Context, flags uint32) (fs.FileHandle, uint32, syscall.Errno) {
	if flags&syscall.O_ACCMODE != syscall.O_RDONLY {
		return nil, 0, syscall.EROFS
	}
	return &openFile{n.t.Open(n.entry), n.entry.Node.Size}, fuse.FOPEN_KEEP_CACHE, 0
}

// Read implements fs.FileReader. It gives all or nothing: the kernel takes a short answer for the end
// of the file, and fills the rest with zeros.
func (f *openFile) Read(ctx context.Context, dest []byte, off int64) (fuse.ReadResult, syscall.Errno) {
	ctx, done := request(ctx)
	defer done()
	dest = dest[:max(0, min(int64(len(dest)), f.size-off))]
	if _, err := f.file.ReadAt(ctx, dest, off); err != nil {
		return nil, errno(ctx, err)
	}
	return fuse.ReadResultData(dest), 0
}

// Lseek implements fs.FileLseeker, so that copies keep their holes.
func (f *openFile) Lseek(_ context.Context, off uint64, whence uint32) (uint64, syscall.Errno) {
	begin, end := f.file.DataFrom(int64(off))
	switch {
	case off >= uint64(f.size), whence == unix.SEEK_DATA && begin == f.size:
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
}

// OpendirHandle implements fs.NodeOpendirHandler.
func (n *node) OpendirHandle(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	return &openDir{n: n, cursor: n.t.Cursor(n.entry)}, 0, 0
}

// Readdirent implements fs.FileReaddirenter.
func (d *openDir) Readdirent(ctx context.Context) (*fuse.DirEntry, syscall.Errno) {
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
	d.given++
	return &fuse.DirEntry{Name: e.Name, Mode: kind(e), Ino: d.n.number(e), Off: d.given}, 0
}

// Seekdir implements fs.FileSeekdirer.
func (d *openDir) Seekdir(ctx context.Context, off uint64) syscall.Errno {
	if off < d.given {
		d.cursor, d.given = d.n.t.Cursor(d.n.entry), 0
	}
	for d.given < off {
		if e, failed := d.Readdirent(ctx); e == nil {
			return failed
		}
	}
	return 0
}
