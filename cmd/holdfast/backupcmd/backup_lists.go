package backupcmd

import (
	"slices"
	"strings"

	"holdfast/cmd/holdfast/backupflags"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/typed"
	"holdfast/snapshot"
)

// PathsFrom returns what is to be backed up, as it is written, and the absolute paths of what comes from a list only.
// Exact are the paths of lists that were read already.
func PathsFrom(a *cli.App, from backupflags.Origin, args, files []string, exact ...string) (paths, listed []string, err error) {
	setting := from.Name("files-from")
	if slices.Contains(args, "-") && !from.Dir.Has("-") {
		return nil, nil, exit.Usagef("-: standard input needs a name: --stdin-name NAME stores it, %s - reads paths from it", setting)
	}
	if slices.Contains(args, "") {
		return nil, nil, exit.Usagef("a PATH is empty (is a shell variable not set?); for the current folder, use .")
	}
	paths, listed = slices.Concat(args, exact), exact
	named := slices.Clone(args)
	var empty []string
	for _, name := range files {
		p, err := backupflags.ReadList(a, from, name, backupflags.PathLimits())
		if err != nil {
			return nil, nil, exit.Usagef("%s: %w", setting, err)
		}
		more := listedPaths(p, from.Dir.Has)
		// Zero bytes would cut lines in UTF-16 into names of one letter, among them "/".
		if slices.Contains(more, "\n") {
			return nil, nil, exit.Usagef("%s: %s has both lines and zero bytes: %w", setting, name, typed.ErrEncoding)
		}
		if a.LikeRestic() {
			more = globbed(more)
		}
		if len(more) == 0 {
			empty = append(empty, name)
		}
		paths = append(paths, more...)
		for _, path := range more {
			if strings.HasSuffix(path, "/") { // what a link leads to is meant
				named = append(named, path)
			} else {
				listed = append(listed, path)
			}
		}
	}
	if len(empty) > 0 && len(paths) > 0 { // with no path at all, the backup is refused
		a.Warn("--files-from: %s names no path; only the other paths are backed up", strings.Join(empty, ", "))
	}
	if len(listed) == 0 {
		return paths, nil, nil
	}
	given, err := snapshot.AbsolutePaths(from.Dir.Paths(named))
	if err != nil {
		return nil, nil, err
	}
	if listed, err = snapshot.AbsolutePaths(from.Dir.Paths(listed)); err != nil {
		return nil, nil, err
	}
	slices.Sort(given)
	return paths, slices.DeleteFunc(listed, func(path string) bool {
		_, found := slices.BinarySearch(given, path)
		return found
	}), nil
}

// listedPaths reads a path a line, or paths that end with a zero byte each, as find -print0
// writes them. A line is a path as it stands if there is such a file, whatever it begins or
// ends with. Else spaces and quotes around it do not count, and one that begins with # is a
// comment.
func listedPaths(p []byte, exists func(string) bool) []string {
	text := typed.Text(p)
	if strings.Contains(text, "\x00") {
		return slices.DeleteFunc(strings.Split(string(p), "\x00"), func(name string) bool { return name == "" })
	}
	var out []string
	for _, line := range typed.Lines(text) {
		plain := strings.TrimSpace(line)
		switch {
		case line != "" && exists(line):
			out = append(out, line)
		case plain == "" || plain[0] == '#' && !exists(plain):
		case !exists(plain) && quoted(plain) && exists(plain[1:len(plain)-1]):
			out = append(out, plain[1:len(plain)-1])
		default:
			out = append(out, plain)
		}
	}
	return out
}

func quoted(s string) bool {
	return len(s) > 2 && (s[0] == '"' || s[0] == '\'') && s[len(s)-1] == s[0]
}
