package backupflags

import (
	"cmp"
	"os"
	"strings"

	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/typed"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
)

// ResticFlags are the flags of `backup` that have restic's names.
type ResticFlags struct {
	Stdin, StdinCommand          bool
	stdinFile, largerThan        string
	IexcludeFiles, Verbatim, Raw []string
	readers                      uint8
}

func (f *ResticFlags) add(fl *pflag.FlagSet) {
	fl.StringArrayVar(&f.IexcludeFiles, "iexclude-file", nil, "like --exclude-file, but ignore case")
	cli.SizeFlag(fl, &f.largerThan, "exclude-larger-than", "", "exclude files above this size, such as 500M")
	fl.StringArrayVar(&f.Verbatim, "files-from-verbatim", nil, "read paths from this file, each line exactly as it is")
	fl.StringArrayVar(&f.Raw, "files-from-raw", nil, "read paths from this file, each ended by a zero byte")
	fl.BoolVar(&f.Stdin, "stdin", false, "store standard input, under the name of --stdin-filename")
	fl.BoolVar(&f.StdinCommand, "stdin-from-command", false, "like --from-command, under the name of --stdin-filename")
	fl.StringVar(&f.stdinFile, "stdin-filename", "", "file name for --stdin and --stdin-from-command (default: stdin)")
	fl.Uint8Var(&f.readers, "read-concurrency", 0, "how many files to read at once (default: 4)")
}

// readStream turns restic's flags for a stream into holdfast's.
func (f *Settings) readStream() error {
	r := f.Restic
	f.Command = f.Command || r.StdinCommand
	switch {
	case r.stdinFile != "" && f.StdinName != "":
		return exit.Usagef("give only one of --stdin-name and --stdin-filename")
	case r.Stdin || r.StdinCommand || f.Command && r.stdinFile != "":
		f.StdinName = cmp.Or(f.StdinName, strings.TrimLeft(r.stdinFile, "/"), "stdin")
	case r.stdinFile != "":
		return exit.Usagef("--stdin-filename needs --stdin or --stdin-from-command")
	}
	return nil
}

func (f *ResticFlags) Apply(o *archiver.Options) error {
	if o.Workers = int(f.readers); f.largerThan == "" {
		return nil
	}
	most, err := typed.ParseSize(f.largerThan)
	if err != nil {
		return exit.BadValue("exclude-larger-than", err)
	}
	o.ExcludesReason = "--exclude-larger-than"
	o.Excludes = append(o.Excludes, func(_ string, n *snapshot.Node) bool { return n.Type == snapshot.File && n.Size > int64(most) })
	return nil
}

// ReadPatterns returns the patterns in files. With --compat restic, $NAME is a variable and $$ a dollar sign.
func ReadPatterns(a *cli.App, from Origin, setting string, files ...string) (patterns []string, err error) {
	for _, name := range files {
		p, err := ReadList(a, from, name, PatternLimits())
		if err != nil {
			return nil, exit.Usagef("%s: %w", from.Name(setting), err)
		}
		lines, err := typed.Patterns(p)
		if err != nil {
			return nil, exit.Usagef("%s: %s: %w", from.Name(setting), name, err)
		}
		for _, line := range lines {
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
