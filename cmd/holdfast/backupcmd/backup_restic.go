package backupcmd

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/backupflags"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/typed"
)

// exactPaths reads the lists of --files-from-verbatim and --files-from-raw, which no job has.
func exactPaths(a *cli.App, f backupflags.ResticFlags) (paths []string, err error) {
	for i, name := range slices.Concat(f.Verbatim, f.Raw) {
		p, err := backupflags.ReadList(a, backupflags.Origin{}, name, backupflags.PathLimits())
		if err != nil {
			return nil, exit.Usagef("list of paths: %w", err)
		}
		text, end := string(p), '\x00'
		if i < len(f.Verbatim) {
			text, end = strings.ReplaceAll(typed.Decode(p), "\r\n", "\n"), '\n'
		} else if text != "" && !strings.HasSuffix(text, "\x00") {
			return nil, exit.BadValuef("files-from-raw", "%s does not end with a zero byte, and may be cut off", name)
		}
		more := strings.FieldsFunc(text, func(r rune) bool { return r == end })
		if len(more) == 0 {
			a.Warn("%s names no path", name)
		}
		paths = append(paths, more...)
	}
	return paths, nil
}

// globbed expands the lines of --files-from as restic does. One that matches nothing stays, and is
// reported as unread.
func globbed(lines []string) (paths []string) {
	for _, line := range lines {
		found, _ := filepath.Glob(line)
		if _, err := os.Lstat(line); err == nil || len(found) == 0 {
			found = []string{line}
		}
		paths = append(paths, found...)
	}
	return paths
}
