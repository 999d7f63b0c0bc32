package buckettree

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"

	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/linkguard"
)

// spool is an append-only temporary file whose end is in memory. A small one never reaches the disk.
// Reads may be concurrent while nothing is appended.
type spool struct {
	dir     string
	room    int // bytes in memory
	file    *os.File
	written int64
	tail    []byte
}

func (s *spool) size() int64 { return s.written + int64(len(s.tail)) }

// add appends p, and returns its offset.
func (s *spool) add(p []byte) (int64, error) {
	at := s.size()
	if s.tail = append(s.tail, p...); len(s.tail) < s.room {
		return at, nil
	}
	return at, s.flush()
}

// finish frees the memory, unless that is little: many spools may be open at once.
func (s *spool) finish() (err error) {
	if len(s.tail) > s.room/32 {
		err = s.flush()
	}
	s.tail = bytes.Clone(s.tail)
	return err
}

func (s *spool) flush() (err error) {
	if s.file == nil {
		if s.file, err = linkguard.CreateTemp(s.dir, "holdfast-bucket-"); err != nil {
			return fmt.Errorf("make a temporary list of the objects: %w", err)
		}
		_ = linkguard.Remove(s.file.Name()) // where the system allows it, so that a crash leaves nothing
	}
	if _, err := diskspace.Sparing(s.file).Write(s.tail); err != nil {
		return fmt.Errorf("write the temporary list of the objects: %w", err)
	}
	s.written, s.tail = s.size(), s.tail[:0]
	return nil
}

// ReadAt implements io.ReaderAt.
func (s *spool) ReadAt(p []byte, at int64) (n int, err error) {
	if at < 0 || at > s.size()-int64(len(p)) {
		return 0, io.ErrUnexpectedEOF
	}
	if at < s.written {
		if n, err = s.file.ReadAt(p[:min(int64(len(p)), s.written-at)], at); err != nil || n == len(p) {
			return n, err
		}
	}
	return n + copy(p[n:], s.tail[at+int64(n)-s.written:]), nil
}

func (s *spool) close() {
	if s.file != nil && !errors.Is(s.file.Close(), os.ErrClosed) {
		_ = linkguard.Remove(s.file.Name()) // Windows has kept it
	}
}
