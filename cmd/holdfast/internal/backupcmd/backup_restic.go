package backupcmd

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/internal/system/listfile"
	"holdfast/internal/typed"
	"holdfast/vault/snapshot"
)

// resticBackupFlags are the flags of `backup` that have restic's names.
type resticBackupFlags struct {
	stdin, stdinCommand          bool
	stdinFile, largerThan        string
	IexcludeFiles, verbatim, raw []string
	readers                      uint8
}

func (f *resticBackupFlags) add(fl *pflag.FlagSet) {
	fl.StringArrayVar(&f.IexcludeFiles, "iexclude-file", nil, "like --exclude-file, but ignore case")
	fl.StringVar(&f.largerThan, "exclude-larger-than", "", "exclude files above this size, such as 500M")
	fl.StringArrayVar(&f.verbatim, "files-from-verbatim", nil, "read paths from this file, each line exactly as it is")
	fl.StringArrayVar(&f.raw, "files-from-raw", nil, "read paths from this file, each ended by a zero byte")
	fl.BoolVar(&f.stdin, "stdin", false, "store standard input, under the name of --stdin-filename")
	fl.BoolVar(&f.stdinCommand, "stdin-from-command", false, "like --from-command, under the name of --stdin-filename")
	fl.StringVar(&f.stdinFile, "stdin-filename", "", "file name for --stdin and --stdin-from-command (default: stdin)")
	fl.Uint8Var(&f.readers, "read-concurrency", 0, "how many files to read at once (default: 4)")
}

// readStream turns restic's flags for a stream into holdfast's.
func (f *BackupFlags) readStream() error {
	r := f.Restic
	f.command = f.command || r.stdinCommand
	switch {
	case r.stdinFile != "" && f.stdinName != "":
		return exit.Usagef("give only one of --stdin-name and --stdin-filename")
	case r.stdin || r.stdinCommand || f.command && r.stdinFile != "":
		f.stdinName = cmp.Or(f.stdinName, strings.TrimLeft(r.stdinFile, "/"), "stdin")
	case r.stdinFile != "":
		return exit.Usagef("--stdin-filename needs --stdin or --stdin-from-command")
	}
	return nil
}

func (f *resticBackupFlags) apply(o *snapshot.ArchiveOptions) error {
	if o.Workers = int(f.readers); f.largerThan == "" {
		return nil
	}
	most, err := typed.ParseSize(f.largerThan)
	if err != nil {
		return exit.Usagef("--exclude-larger-than: %w", err)
	}
	o.Excludes = append(o.Excludes, func(_ string, n *snapshot.Node) bool { return n.Type == snapshot.File && n.Size > int64(most) })
	return nil
}

// exactPaths reads the lists of --files-from-verbatim and --files-from-raw.
func exactPaths(a *cli.App, f resticBackupFlags) (paths []string, err error) {
	for i, name := range slices.Concat(f.verbatim, f.raw) {
		p, err := ReadList(a, name, listfile.Paths())
		if err != nil {
			return nil, exit.Usagef("list of paths: %w", err)
		}
		text, end := string(p), '\x00'
		if i < len(f.verbatim) {
			text, end = strings.ReplaceAll(cli.VerbatimText(p), "\r\n", "\n"), '\n'
		} else if text != "" && !strings.HasSuffix(text, "\x00") {
			return nil, exit.Usagef("--files-from-raw: %s does not end with a zero byte, and may be cut off", name)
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

// ReadPatterns returns the patterns in files. With --compat restic, $NAME is a variable and $$ a dollar sign.
func ReadPatterns(a *cli.App, flag string, files ...string) (patterns []string, err error) {
	for _, name := range files {
		p, err := ReadList(a, name, listfile.Patterns())
		if err != nil {
			return nil, exit.Usagef("--%s: %w", flag, err)
		}
		for _, line := range typed.Lines(typed.Text(p)) {
			if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
				continue
			}
			if a.LikeRestic() {
				line = os.Expand(line, func(variable string) string { return patternVariable(a, name, variable) })
			}
			patterns = append(patterns, line)
		}
	}
	return patterns, nil
}

// patternVariable leaves a variable without a value in its place: $UNSET/* would exclude everything.
func patternVariable(a *cli.App, file, name string) string {
	if name == "$" {
		return name
	}
	value := os.Getenv(name)
	if value == "" {
		a.Warn("%s: $%s is not set, and is matched as written; write $$ for a dollar sign", file, name)
	}
	return cmp.Or(value, "$"+name)
}
