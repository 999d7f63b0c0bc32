package guardiancmd

import (
	"os"

	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/system/atomicfile"
)

// writeNew writes a file that only its owner can read, and replaces none.
func writeNew(path, text string) error {
	if _, err := os.Lstat(path); err == nil {
		return exit.Usagef("%s already exists; name another file", path)
	}
	return atomicfile.WriteFile(path, []byte(text), 0o600)
}
