package statefile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"holdfast/internal/system/atomicfile"
)

// File is one state file, which need not exist.
type File struct {
	Path  string
	Limit int // bytes; a longer file is not read
}

// Load returns the file's bytes. A missing file is no error, and is the only case in which found is false.
func (f File) Load() (data []byte, found bool, err error) {
	data, err = ReadLimited(f.Path, int64(f.Limit))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, false, nil
	}
	return data, true, err
}

// Save replaces the file at once, for its owner only. It survives a power cut when Save returns nil.
func (f File) Save(data []byte) error { return atomicfile.WriteOwned(f.Path, data, 0o600) }

// ReadLimited reads a file, and fails without reading if it is longer than limit bytes.
func ReadLimited(path string, limit int64) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if info.Size() > limit {
		return nil, fmt.Errorf("%s is longer than %d bytes", path, limit)
	}
	return os.ReadFile(path)
}
