package filesys

import (
	"encoding/binary"
	"io"
	"os"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

const listAtOnce = 16 << 10

var listBuffers = sync.Pool{New: func() any { return new([listAtOnce]byte) }}

// readEntries reads the next entries of a folder, or returns io.EOF. Package os would not tell their inodes.
func readEntries(dir *os.File) (EntryList, error) {
	raw, err := dir.SyscallConn()
	if err != nil {
		return nil, err
	}
	buf := listBuffers.Get().(*[listAtOnce]byte)
	defer listBuffers.Put(buf)
	var n int
	closed := raw.Control(func(fd uintptr) {
		for err = unix.EINTR; err == unix.EINTR; {
			n, err = unix.Getdents(int(fd), buf[:])
		}
	})
	switch {
	case closed != nil:
		return nil, closed
	case err != nil:
		return nil, &os.PathError{Op: "readdirent", Path: dir.Name(), Err: err}
	case n <= 0:
		return nil, io.EOF
	}
	return parseEntries(buf[:n]), nil
}

// parseEntries reads whole records of getdents64. The names share one string, so that the garbage collector need not
// visit a million scattered ones in every cycle.
func parseEntries(records []byte) (all EntryList) {
	const lengthAt, nameAt = 16, 19
	const noInode = 0xffffffff // of FUSE
	text := string(records)
	for at := 0; at+nameAt < len(records); {
		end := at + int(binary.NativeEndian.Uint16(records[at+lengthAt:]))
		if end <= at+nameAt || end > len(records) {
			break
		}
		e := Entry{inode: binary.NativeEndian.Uint64(records[at:])}
		if e.inode == noInode {
			e.inode = 0
		}
		if e.name, _, _ = strings.Cut(text[at+nameAt:end], "\x00"); e.name != "." && e.name != ".." {
			all = append(all, e)
		}
		at = end
	}
	return all
}
