package cli

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"

	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/system/atomicfile"
)

// ReplaceKind writes a text that another command reads, and that is no secret. What is
// there already is replaced only by its own kind, which the first line names: the next
// certificate takes the place of the old one, and no key is lost to a slip of the hand.
func ReplaceKind(path string, text []byte) error {
	file, err := os.Open(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return atomicfile.WriteFile(path, text, 0o644)
	case err != nil:
		return exit.UsageError(err)
	}
	kind := text[:bytes.IndexByte(text, '\n')+1]
	old := make([]byte, len(kind))
	n, err := io.ReadFull(file, old)
	file.Close() // Windows replaces no open file
	if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) && !errors.Is(err, io.EOF) {
		return exit.UsageError(err)
	}
	if !bytes.Equal(old[:n], kind) {
		return exit.Usagef("%s already exists and is a different kind of file; name another file", path)
	}
	return atomicfile.WriteFile(path, text, 0o644)
}
