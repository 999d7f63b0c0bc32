package backupflags

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"

	"holdfast/internal/typed"
)

// ListLimits bound one kind of list.
type ListLimits struct {
	Bytes   int64
	Entries int // lines, or names that end with a zero byte
}

// PathLimits returns the limits of a list of paths.
func PathLimits() ListLimits { return ListLimits{Bytes: 1 << 30, Entries: 10_000_000} }

// PatternLimits returns the limits of a list of patterns.
func PatternLimits() ListLimits { return ListLimits{Bytes: 64 << 20, Entries: 1_000_000} }

// blockSize is how much is read at once, and so the length of the longest entry that is sure to be accepted.
const blockSize = 64 << 10

// ReadLimited returns all bytes of a list, and holds no more than its limit while it may still refuse it. For
// such a list the error is typed.ErrLong or typed.ErrNotText.
func ReadLimited(r io.Reader, limits ListLimits) ([]byte, error) {
	var blocks [][]byte
	size, entries, whole := int64(0), 0, sizeOf(r)
	for {
		block, err := io.ReadAll(io.LimitReader(r, blockSize))
		if err == nil && len(blocks) == 0 {
			_, err = typed.Read(bytes.NewReader(block), blockSize) // it knows documents and pictures
		}
		if err != nil {
			return nil, err
		}
		ends := countEnds(block)
		size, entries, blocks = size+int64(len(block)), entries+ends, append(blocks, block)
		switch {
		case max(size, whole) > limits.Bytes:
			return nil, fmt.Errorf("%w: a list may have %d MiB", typed.ErrLong, limits.Bytes>>20)
		case entries > limits.Entries:
			return nil, fmt.Errorf("%w: a list may have %d entries", typed.ErrLong, limits.Entries)
		case len(block) < blockSize:
			return bytes.Join(blocks, nil), nil
		case isBinary(block):
			return nil, fmt.Errorf("it has binary data, and is not a list: %w", typed.ErrNotText)
		case ends == 0:
			return nil, fmt.Errorf("%w: an entry of a list may have %d KiB", typed.ErrLong, blockSize>>10)
		}
	}
}

// sizeOf returns the size of a regular file, and 0 for any other reader.
func sizeOf(r io.Reader) int64 {
	if f, ok := r.(fs.File); ok {
		if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
			return info.Size()
		}
	}
	return 0
}

// countEnds counts the entries that end in a block. Zero bytes end none where there are lines: UTF-16 has many.
func countEnds(block []byte) int {
	if lines := max(bytes.Count(block, []byte("\n")), bytes.Count(block, []byte("\r"))); lines > 0 {
		return lines
	}
	return bytes.Count(block, []byte{0})
}

// isBinary reports whether a block has a run of zeros or nearly all byte values below the space, as images of
// disks and compressed files do. Odd names and UTF-16 have only a few of those values often.
func isBinary(block []byte) bool {
	var counts [' ']int
	for _, b := range block {
		if b < ' ' {
			counts[b]++
		}
	}
	frequent := 0
	for _, n := range counts {
		if n > len(block)/512 {
			frequent++
		}
	}
	return frequent >= len(counts)-1 || bytes.Contains(block, make([]byte, 256))
}
