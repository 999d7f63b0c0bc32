package filesys

import (
	"errors"
	"io/fs"
	"os"
	"strings"
	"sync"

	"holdfast/internal/system/inuse"
	"holdfast/internal/system/stall"
	"holdfast/snapshot"
)

// SourceFile is a regular file that is open for reading. Its calls fail if its mount does not answer.
type SourceFile struct {
	file      *os.File
	mount     *stall.Mount // nil makes the calls direct
	local     bool         // it is on a local disk
	keepLocks bool
}

// SourceFileOf wraps a file that is open already. A nil mount makes the calls direct.
func SourceFileOf(file *os.File, mount *stall.Mount) SourceFile {
	return SourceFile{file: file, mount: mount}
}

// File returns the open file.
func (s SourceFile) File() *os.File { return s.file }

// Mount returns the mount on which the file lies.
func (s SourceFile) Mount() *stall.Mount { return s.mount }

// readAtOnce is how much one call reads: a slow share sends that well within the limit.
const readAtOnce = 256 << 10

// readBuffers take what is read, because a call that was given up may still write into its buffer.
var readBuffers = sync.Pool{New: func() any { return new([readAtOnce]byte) }}

// OpenSource opens a regular file, as open does.
func (f *Folder) OpenSource(name string) (SourceFile, error) {
	s := SourceFile{mount: f.MountOf(name), local: f.quickMountOf(name) == nil, keepLocks: f.on != nil && f.on.all.keepLocks}
	if s.keepLocks {
		if info, err := f.Lstat(name); err == nil {
			if s.file = inuse.Reopen(info); s.file != nil {
				return s, nil
			}
		}
	}
	file, err := stall.Open(s.quick(), func() (*os.File, error) { return f.Open(name) }, s.release)
	s.file = file
	return s, err
}

// quick is FileSystem.quick for the file.
func (s SourceFile) quick() *stall.Mount {
	if s.local && !s.mount.HasHung() {
		return nil
	}
	return s.mount
}

// ReadAt implements io.ReaderAt.
func (s SourceFile) ReadAt(p []byte, at int64) (read int, err error) {
	if s.mount == nil {
		return s.file.ReadAt(p, at)
	}
	for read < len(p) && err == nil {
		var n int
		if s.quick() == nil {
			n = readCached(s.file, p[read:], at+int64(read))
		}
		if n == 0 {
			n, err = s.readWatched(p[read:], at+int64(read))
		}
		read += n
	}
	return read, err
}

// readWatched reads the start of p in a call that can be given up.
func (s SourceFile) readWatched(p []byte, at int64) (int, error) {
	buf := readBuffers.Get().(*[readAtOnce]byte)
	part := buf[:min(readAtOnce, len(p))]
	n, err := stall.Call(s.mount, func() (int, error) { return s.file.ReadAt(part, at) })
	copy(p, part[:n])
	if !errors.Is(err, stall.ErrNoAnswer) {
		readBuffers.Put(buf)
	}
	if n > 0 {
		s.mount.Delivered()
	}
	return n, err
}

// Seek implements io.Seeker.
func (s SourceFile) Seek(at int64, whence int) (int64, error) {
	return stall.Call(s.mount, func() (int64, error) { return s.file.Seek(at, whence) })
}

// Stat describes the open file.
func (s SourceFile) Stat() (fs.FileInfo, error) { return stall.Call(s.quick(), s.file.Stat) }

// Xattrs returns the extended attributes of the open file.
func (s SourceFile) Xattrs() ([]snapshot.Xattr, error) {
	return stall.Call(s.quick(), func() ([]snapshot.Xattr, error) { return FileXattrs(s.file) })
}

// KnowsHoles reports whether the file system can be believed about holes.
func (s SourceFile) KnowsHoles() bool {
	return stall.Ask(s.mount, func() bool { return KnowsHoles(s.file) })
}

// Probe makes a call that a share passes on to its server.
func (s SourceFile) Probe() {
	_, _ = TraitsOf(s.file.Name())
	_, _ = s.file.Stat()
}

// Close ends the use of the file.
func (s SourceFile) Close() {
	stalled, mount := s.mount.HasHung(), s.quick()
	if s.keepLocks { // release reads the file
		mount = s.mount
	}
	stall.Close(mount, func() {
		if stalled && !s.keepLocks {
			hideFromChildren(s.file)
		}
		s.release(s.file)
	})
}

// release closes a file without ending the locks that archiver.Options.KeepLocks promises to keep.
func (s SourceFile) release(file *os.File) {
	if s.keepLocks && mayBeLocked(file) {
		inuse.Close(file)
	} else {
		file.Close()
	}
}

// mayBeLocked reports whether a file has a lock now, or is one that SQLite may lock at any moment. A new database is empty.
func mayBeLocked(file *os.File) bool {
	var start [16]byte
	n, _ := file.ReadAt(start[:], 0)
	return n == 0 || snapshot.IsDatabase(start[:n]) || strings.HasSuffix(file.Name(), snapshot.IndexSuffix) || inuse.IsLocked(file)
}

// SpareLocks makes close keep the locks that this process may hold on the file.
func (s *SourceFile) SpareLocks() { s.keepLocks = true }
