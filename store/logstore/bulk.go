package logstore

// Large appends, and the reading of a log for its shard, pass the page cache by, as shards do. Fresh pages for
// bytes that are read once would cost a node more than their hashing and their transport.

import (
	"io"
	"os"

	"holdfast/internal/system/directio"
)

// bulkFrom is the size from which bytes pass the page cache by, if a buffer is free.
const bulkFrom = 512 << 10

// writeAt writes p at the end of a file of that size. It flushes nothing.
func (s *Store) writeAt(f *os.File, p []byte, size int64) error {
	buf, giveBack := s.borrow(int64(len(p)))
	defer giveBack()
	if buf == nil {
		_, err := f.WriteAt(p, size)
		return err
	}
	// The last block is written whole, with the bytes that it has. The page cache would do the same.
	start := size - size%directio.BlockSize
	have, err := f.ReadAt(buf[:size-start], start)
	if err == nil {
		_, err = f.Seek(start, io.SeekStart)
	}
	for w := (directio.File{File: f}); err == nil && len(p) > 0; have = 0 {
		n := copy(buf[have:], p)
		_, err = w.Write(buf[:have+n])
		p = p[n:]
	}
	return err
}

// Prefix returns the first n bytes of a log, for reading them once. The caller then calls done.
func (s *Store) Prefix(r Reader, n int64) (prefix io.Reader, done func()) {
	f, isLog := r.from.(*os.File)
	if !isLog {
		return r.Section(0, n), func() {}
	}
	ahead := &directio.Reader{File: f}
	buf, giveBack := s.borrow(n)
	ahead.SetBuffer(buf)
	return io.NewSectionReader(ahead, r.gap, n), giveBack
}

// borrow returns nil if so many bytes are to go through the page cache.
func (s *Store) borrow(n int64) (buf []byte, giveBack func()) {
	if n < bulkFrom {
		return nil, func() {}
	}
	return s.buffers.Borrow()
}
