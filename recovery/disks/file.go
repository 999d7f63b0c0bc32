package disks

import (
	"errors"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"syscall"

	"holdfast/internal/system/diskfault"
	"holdfast/store/disk"
)

// File is an open file on a disk that may fail.
type File interface {
	io.ReaderAt
	io.Closer
	Stat() (fs.FileInfo, error)
}

var errUnreadable = errors.New("the disk cannot read these bytes")

// OpenRegular opens a file for reading. It opens no pipe or device, which could block or have effects.
func OpenRegular(path string) (File, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, &fs.PathError{Op: "open", Path: path, Err: errNotRegular}
	}
	return os.Open(path)
}

func openFolder(dir string) (*os.File, error) {
	return os.Open(dir + string(filepath.Separator) + ".") // fails for anything but a folder
}

func isAbsent(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}

// trouble reports what cannot be read, once for each cause, and each file that is unfit. What is absent is no trouble.
func (s *Set) trouble(path string, err error) {
	if isAbsent(err) {
		return
	}
	if errors.Is(err, fs.ErrPermission) {
		s.denied.Store(true)
	}
	if diskfault.Of(err) == diskfault.Failing {
		s.noteFailing(path)
	}
	if e := (*fs.PathError)(nil); errors.As(err, &e) {
		err = e.Err
	}
	if errors.Is(err, errUnfit) {
		s.name(path, "skipped %s: %v", path, err)
	} else if _, told := s.warned.LoadOrStore(err.Error(), true); !told {
		s.cfg.Warn("cannot read %s: %v; continuing without it, and without others that fail in the same way", path, err)
	}
}

// troubleListing is trouble for a folder. Denied and Unsearched tell of one that this user may not read.
func (s *Set) troubleListing(dir string, err error) {
	s.trouble(dir, err)
	if !isAbsent(err) && !errors.Is(err, fs.ErrPermission) {
		s.unlisted.Store(dir, true)
	}
}

// List yields what can be read of a folder, in no order.
func (s *Set) List(dir string) iter.Seq[fs.DirEntry] { return s.list(dir, func() {}) }

// list is List, and calls failed if a part cannot be read.
func (s *Set) list(dir string, failed func()) iter.Seq[fs.DirEntry] {
	return func(yield func(fs.DirEntry) bool) {
		f, err := openFolder(dir)
		if err != nil {
			s.troubleListing(dir, err)
			s.noteUnsearched(dir, err)
			failed()
			return
		}
		defer f.Close()
		for err == nil {
			var some []fs.DirEntry
			some, err = f.ReadDir(512)
			for _, e := range some {
				if !yield(e) {
					return
				}
			}
		}
		if !errors.Is(err, io.EOF) {
			s.troubleListing(dir, err)
			failed()
		}
	}
}

// blockSize is how much is given up for one error of a disk.
const blockSize = 4 << 10

// Careful is a file whose bad blocks are tried once, noted in the map, and never read again.
type Careful struct {
	set  *Set
	file File
	id   fileID
}

// Open opens a file on one of the volumes. The caller closes it.
func (s *Set) Open(path string) (*Careful, error) {
	f, err := s.cfg.Open(path)
	if err != nil {
		s.trouble(path, err)
		if filepath.Base(path) == votesName {
			s.noteUnsearched(path, err)
		}
		return nil, err
	}
	info, err := f.Stat()
	if err != nil {
		s.trouble(path, err)
		return nil, errors.Join(err, f.Close())
	}
	return &Careful{s, f, idOf(path, info)}, nil
}

// Close closes the file.
func (c *Careful) Close() error { return c.file.Close() }

// Size returns the length of the file.
func (c *Careful) Size() int64 { return c.id.Size }

// ReadAt reads all that can be read of a range and fills the rest with zeros. It returns len(p) or,
// with an error, the number of bytes before the first that is missing.
func (c *Careful) ReadAt(p []byte, off int64) (good int, err error) {
	there := int(max(0, min(int64(len(p)), c.id.Size-off)))
	clear(p[there:])
	good = there
	for at := 0; at < there; {
		n := c.readRun(p[at:there], off+int64(at))
		if at += n; at < there {
			good, err = min(good, at), errUnreadable
			skip := min(there-at, int(blockSize-(off+int64(at))%blockSize))
			clear(p[at : at+skip])
			at += skip
		}
	}
	if err == nil && there < len(p) {
		err = io.EOF
	}
	return good, err
}

// readRun reads up to the next bad block, and notes it if it is new.
func (c *Careful) readRun(p []byte, off int64) int {
	if good := c.set.cfg.Map.before(c.id, off, len(p)); good < len(p) {
		c.set.noteFailing(c.id.Path)
		p = p[:good]
	}
	if c.set.isFailing(c.id.Path) {
		return c.readBlocks(p, off)
	}
	n, err := c.file.ReadAt(p, off)
	c.set.read.Add(int64(n))
	if n == len(p) || errors.Is(err, io.EOF) {
		return n
	}
	c.set.noteFailing(c.id.Path)
	c.keepRun(p[:n], off)
	at := off + int64(n)
	if at%blockSize+int64(len(p)-n) > blockSize {
		return n + c.readBlocks(p[n:], at) // the system may have refused the rest for any one block of it
	}
	c.noteBad(at/blockSize, err)
	return n
}

// Damaged reports whether a file has shown damage so far, or is a copy with zeros for bad blocks.
func (s *Set) Damaged(path string, info fs.FileInfo) bool {
	return s.cfg.Map.damaged(idOf(path, info)) || exists(path+holesSuffix)
}

// ReadFile returns a file of at most limit bytes, with zeros for its bad blocks.
func (s *Set) ReadFile(path string, limit int64) ([]byte, error) {
	f, size, err := s.OpenWhole(path, limit)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if err := f.inflated(); err != nil {
		s.trouble(path, err)
		return nil, err
	}
	p := make([]byte, size)
	f.ReadAt(p, 0) // the caller verifies the content
	return p, nil
}

// head returns the start of a file, long enough for a shard's header; nil if it cannot be opened.
func (s *Set) head(path string) []byte {
	f, err := s.Open(path)
	if err != nil {
		return nil
	}
	defer f.Close()
	p := make([]byte, min(f.Size(), blockSize))
	f.ReadAt(p, 0) // the caller verifies the content
	if d, err := disk.HeaderDescriptor(p); err != nil || disk.PayloadOffset(d) > int64(len(p)) {
		p = make([]byte, min(f.Size(), disk.MaxHeader))
		f.ReadAt(p, 0)
	}
	return p
}
