package directio

import (
	"errors"
	"os"
	"syscall"
	"unsafe"
)

// BlockSize is the alignment of memory and lengths in a direct write.
const BlockSize = 4 << 10

// minFirstWrite keeps small files, which arrive in one write, in the page cache.
const minFirstWrite = 256 << 10

// Buffer returns size bytes of aligned memory.
func Buffer(size int) []byte {
	p := make([]byte, size+BlockSize)
	for !aligned(p) {
		p = p[1:]
	}
	return p[:size:size]
}

// aligned relies on the collector not moving heap memory.
func aligned(p []byte) bool {
	return uintptr(unsafe.Pointer(unsafe.SliceData(p)))%BlockSize == 0
}

// File wraps an empty file. Write bypasses the page cache for as long as it is given whole
// blocks of aligned memory and the file system accepts them. From the first other write on
// it is an ordinary file.
type File struct {
	*os.File
	begun, direct bool
}

func (f *File) Write(p []byte) (int, error) {
	if !f.begun {
		f.begun = true
		f.direct = len(p) >= minFirstWrite && isOnLocalDisk(f.File) && setDirect(f.File, true) == nil
	}
	if !f.direct {
		return f.File.Write(p)
	}
	n, err := f.writeBlocks(p)
	if err != nil || n == len(p) {
		return n, err
	}
	if err := f.useCache(); err != nil {
		return n, err
	}
	m, err := f.File.Write(p[n:])
	return n + m, err
}

// writeBlocks writes the part of p that the file system takes directly.
func (f *File) writeBlocks(p []byte) (int, error) {
	if len(p) < BlockSize || !aligned(p) {
		return 0, nil
	}
	n, err := f.File.Write(p[:len(p)/BlockSize*BlockSize])
	if errors.Is(err, syscall.EINVAL) {
		return n, nil
	}
	return n, err
}

// useCache allows reads and writes of any alignment again.
func (f *File) useCache() error {
	if !f.direct {
		return nil
	}
	f.direct = false
	return setDirect(f.File, false)
}
