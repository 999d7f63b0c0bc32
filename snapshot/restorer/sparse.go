package restorer

import (
	"bytes"
	"io"
	"os"
)

// sparseBlock is the unit in which Options.Sparse leaves zeros out. Shorter holes would mainly fragment the file.
const sparseBlock = 32 << 10

// fileWriter writes a file's data in ascending order.
type fileWriter struct {
	file   *os.File
	sparse bool
	used   bool // the file is a part from an earlier run, which may have other data where zeros belong

	end int64 // of the data that is in the file
}

// write puts p at an offset, and returns how many of its bytes took room.
func (w *fileWriter) write(off int64, p []byte) (written int64, _ error) {
	for len(p) > 0 {
		data, zeros := w.split(off, p)
		if data > 0 {
			k, err := w.file.WriteAt(p[:data], off)
			if written += int64(k); err != nil {
				return written, err
			}
			w.end = off + int64(data)
		}
		off, p = off+int64(data+zeros), p[data+zeros:]
	}
	return written, nil
}

// split returns how many bytes at the start of p must be written, and how many after them need not be.
func (w *fileWriter) split(off int64, p []byte) (data, zeros int) {
	if !w.sparse {
		return len(p), 0
	}
	for data < len(p) {
		at := off + int64(data)
		block := p[data:min(len(p), data+int(sparseBlock-at%sparseBlock))]
		if allZero(block) && w.isBlank(at, len(block)) {
			return data, len(block)
		}
		data += len(block)
	}
	return data, 0
}

// isBlank reports whether a range of the file reads as zeros without being written.
func (w *fileWriter) isBlank(off int64, n int) bool {
	if !w.used {
		return true
	}
	there := make([]byte, n)
	_, err := w.file.ReadAt(there, off)
	return (err == nil || err == io.EOF) && allZero(there)
}

func allZero(p []byte) bool { return len(p) == 0 || p[0] == 0 && bytes.Equal(p[1:], p[:len(p)-1]) }
