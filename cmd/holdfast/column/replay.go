package column

import (
	"bytes"
	"fmt"
	"io"
	"os"

	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/linkguard"
)

const (
	maxInMemory = 1 << 20
	maxPiped    = 256 << 20
)

// Replay lets a list be checked to its end before it is used. A regular file is read twice. Of a pipe it keeps
// the beginning in memory, and the rest in a temporary file.
type Replay struct {
	source io.Reader
	read   int64

	file  *os.File // the source, if it is a regular file
	start int64    // its offset before the first read

	head []byte
	rest *os.File
}

// NewReplay returns a reader of source. Close leaves source open.
func NewReplay(source io.Reader) *Replay {
	r := &Replay{source: source}
	if file, ok := source.(*os.File); ok && isRegular(file) {
		if start, err := file.Seek(0, io.SeekCurrent); err == nil {
			r.file, r.start = file, start
		}
	}
	return r
}

func isRegular(file *os.File) bool {
	info, err := file.Stat()
	return err == nil && info.Mode().IsRegular()
}

func (r *Replay) Read(p []byte) (int, error) {
	n, err := r.source.Read(p)
	r.read += int64(n)
	if r.file == nil {
		if err := r.keep(p[:n]); err != nil {
			return 0, fmt.Errorf("keep a copy of the piped list: %w; name a file instead", err)
		}
	}
	return n, err
}

func (r *Replay) keep(p []byte) (err error) {
	switch {
	case r.read <= maxInMemory:
		r.head = append(r.head, p...)
		return nil
	case r.read > maxPiped:
		return fmt.Errorf("it has more than %d MiB", maxPiped>>20)
	case r.rest == nil:
		if r.rest, err = linkguard.CreateTemp("", "holdfast-list-"); err != nil {
			return err
		}
		_ = linkguard.Remove(r.rest.Name()) // so that a killed process leaves nothing; on Windows, Close does it
	}
	_, err = diskspace.Sparing(r.rest).Write(p)
	return err
}

// Again returns all that was read so far.
func (r *Replay) Again() io.Reader {
	switch {
	case r.file != nil:
		return io.NewSectionReader(r.file, r.start, r.read)
	case r.rest != nil:
		return io.MultiReader(bytes.NewReader(r.head), io.NewSectionReader(r.rest, 0, r.read))
	}
	return bytes.NewReader(r.head)
}

// Close removes the temporary file.
func (r *Replay) Close() {
	if r.rest != nil {
		_ = r.rest.Close()
		_ = linkguard.Remove(r.rest.Name())
	}
}
