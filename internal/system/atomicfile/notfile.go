package atomicfile

import (
	"fmt"
	"os"
	"strings"

	"holdfast/internal/errkind"
)

// ErrNotFile says that a path is that of a device, a pipe or a socket, or leads to one. A new
// content would take its place for every program on the machine.
var ErrNotFile = errkind.New(errkind.Invalid, "it is a device or a pipe, not a file that can be replaced")

// isFile refuses such paths. Links into /proc, as /dev/stdout, are refused whatever they lead to now.
func isFile(path string) error {
	link, _ := os.Readlink(path)
	info, err := os.Stat(path)
	if strings.HasPrefix(link, "/proc/") || err == nil && !info.Mode().IsRegular() && !info.IsDir() {
		return fmt.Errorf("%s: %w", path, ErrNotFile)
	}
	return nil
}
