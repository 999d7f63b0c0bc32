package diskspace

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"
)

// A scratch file leaves as much room as it asks for, within these bounds. A small disk keeps at most a fifth.
const (
	leastReserve = 32 << 20
	mostReserve  = 1 << 30
	reserveShare = 5
)

// Disk is a file system, in bytes. Its size is 0 if it does not say.
type Disk struct{ Free, Size int64 }

// Free returns the bytes that the file system of path still gives to this
// user; a very large number if it does not say.
func Free(path string) int64 { return Measure(path).Free }

// LacksInodes reports whether the file system of path has no more free inodes than a reserve, while bytes are free.
// Many derive free inodes from free blocks, so the bytes must be more than so many of the largest blocks.
//
// SPEC: Inodes are blamed only while bytes are free.
func LacksInodes(path string, reserve int64) bool {
	const largestBlock = 1 << 20
	inodes, _ := Inodes(path)
	return inodes <= reserve && Free(path)/largestBlock > inodes
}

// Allow returns an error that is syscall.ENOSPC if n more bytes of scratch files in a folder would take the room that
// other programs need. It sets nothing aside, so a writer asks again as its file grows.
func Allow(dir string, n int64) error { return Measure(dir).allow(n) }

func (d Disk) allow(n int64) error {
	reserve := min(max(n, leastReserve), mostReserve, d.Size/reserveShare)
	if d.Size == 0 || n <= d.Free-reserve {
		return nil
	}
	return noRoomError{free: d.Free, reserve: reserve}
}

type noRoomError struct{ free, reserve int64 }

func (e noRoomError) Error() string {
	const mib = 1 << 20
	return fmt.Sprintf("no space for temporary files: the disk has %.1f MiB free, and %.1f MiB must stay free for other programs",
		float64(e.free)/mib, float64(e.reserve)/mib)
}

func (noRoomError) Unwrap() error { return syscall.ENOSPC }

// Sparing returns a writer for a scratch file that asks Allow before each write. The file's folder must exist.
func Sparing(f *os.File) io.Writer { return sparing{f} }

type sparing struct{ file *os.File }

func (s sparing) Write(p []byte) (int, error) {
	dir := filepath.Dir(s.file.Name())
	if err := Allow(dir, int64(len(p))); err != nil {
		return 0, &os.PathError{Op: "write in", Path: dir, Err: err}
	}
	return s.file.Write(p)
}
