package backupcmd

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/internal/system/listfile"
	"holdfast/internal/typed"
	"holdfast/seal"
	"holdfast/vault/guardian"
	"holdfast/vault/snapshot"
)

// PathsFrom returns what is to be backed up, and which of it comes from a list only. Exact are
// the paths of lists that were read already.
func PathsFrom(a *cli.App, args, files []string, exact ...string) (paths, listed []string, err error) {
	if _, err := os.Lstat("-"); err != nil && slices.Contains(args, "-") {
		return nil, nil, exit.Usagef("-: standard input needs a name: --stdin-name NAME stores it, --files-from - reads paths from it")
	}
	if slices.Contains(args, "") {
		return nil, nil, exit.Usagef("a PATH is empty (is a shell variable not set?); for the current folder, use .")
	}
	paths, listed = slices.Concat(args, exact), exact
	named := slices.Clone(args)
	var empty []string
	for _, name := range files {
		p, err := ReadList(a, name, listfile.Paths())
		if err != nil {
			return nil, nil, exit.Usagef("--files-from: %w", err)
		}
		more := listedPaths(p, func(path string) bool {
			_, err := os.Lstat(path)
			return err == nil
		})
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
	given, err := snapshot.AbsolutePaths(named)
	if err != nil {
		return nil, nil, err
	}
	if listed, err = snapshot.AbsolutePaths(listed); err != nil {
		return nil, nil, err
	}
	slices.Sort(given)
	return paths, slices.DeleteFunc(listed, func(path string) bool {
		_, found := slices.BinarySearch(given, path)
		return found
	}), nil
}

// ReadList refuses a list that an earlier one has used up, as happens to a pipe under any of its names.
// It also refuses a file with a key: lines that match nothing are printed.
func ReadList(a *cli.App, name string, limits listfile.Limits) ([]byte, error) {
	p, from, err := readListFile(a, name, limits)
	switch {
	case HoldsSecret(p):
		return nil, fmt.Errorf("%s holds recovery words, a share or a key, and is not a list; to leave a file out of the backup, use --exclude", name)
	case err != nil || from == nil:
	case len(p) > 0:
		a.Lists = append(a.Lists, from)
	case slices.ContainsFunc(a.Lists, func(earlier fs.FileInfo) bool { return os.SameFile(earlier, from) }):
		err = fmt.Errorf("%s: standard input or a pipe can hold only one list; put the other in a file", name)
	}
	return p, err
}

var (
	// secretLine is the line of a kit or a key file that has the secret, even a damaged one.
	secretLine = regexp.MustCompile(`(?mi)^\s*(phrase:(\s+[a-z]+){12}|(secret:|holdfast-key: \w+)\s+[a-z0-9+/]{40})`)
	// pathLine is a line with a path or a pattern, whose parts may be in the word list.
	pathLine = regexp.MustCompile(`(?m)^.*[/\\*].*$`)
)

// HoldsSecret reports whether a file begins with a kit, the 24 words, a share or a key.
func HoldsSecret(p []byte) bool {
	const head = 16 << 10
	text := typed.Scanned(typed.Letter(p[:min(len(p), head)]))
	if _, err := guardian.ParseCode(text); err == nil || secretLine.MatchString(text) {
		return true
	}
	e, err := seal.ParsePhrase(pathLine.ReplaceAllString(text, ""))
	// The checksum has 8 bits, and may fit names that repeat a few words, such as image1.raw.
	const leastDistinct = 18
	return err == nil && len(slices.Compact(slices.Sorted(strings.FieldsSeq(e.Phrase())))) >= leastDistinct
}

// readListFile also returns which file it has read; nil if that is unknown.
func readListFile(a *cli.App, name string, limits listfile.Limits) (p []byte, from fs.FileInfo, err error) {
	in := a.In
	switch {
	case name != "-":
		f, err := os.Open(name)
		if err != nil {
			return nil, nil, err
		}
		defer f.Close()
		in = f
	case a.ListRead:
		return nil, nil, errors.New("standard input can hold only one list; put the other in a file")
	default:
		a.ListRead = true
	}
	if f, ok := in.(*os.File); ok {
		from, _ = f.Stat()
	}
	if p, err = listfile.Read(in, limits); err != nil {
		err = fmt.Errorf("%s: %w", name, err)
	}
	return p, from, err
}

// listedPaths reads a path a line, or paths that end with a zero byte each, as find -print0
// writes them. A line is a path as it stands if there is such a file, whatever it begins or
// ends with. Else spaces and quotes around it do not count, and one that begins with # is a
// comment.
func listedPaths(p []byte, exists func(string) bool) []string {
	text := typed.Text(p)
	if strings.Contains(text, "\x00") || endsNames(p) {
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

// endsNames reports whether zeros that look like those of UTF-16 end names of one letter:
// there is neither a mark nor a line.
func endsNames(p []byte) bool {
	return bytes.IndexByte(p, 0) >= 0 && !bytes.HasPrefix(p, []byte("\xff\xfe")) && !bytes.HasPrefix(p, []byte("\xfe\xff")) && bytes.IndexByte(p, '\n') < 0
}

// Excludes compiles the patterns of flags and files, for Exclude and AsTyped of snapshot.ArchiveOptions.
func Excludes(a *cli.App, f BackupFlags) (applied, asTyped *snapshot.Matcher, err error) {
	exact := slices.Clone(f.Exclude)
	inFile := map[string][]string{}
	for _, name := range f.ExcludeFiles {
		if inFile[name], err = ReadPatterns(a, "exclude-file", name); err != nil {
			return nil, nil, err
		}
		exact = append(exact, inFile[name]...)
	}
	folded := slices.Clone(f.Iexclude)
	for _, name := range f.Restic.IexcludeFiles {
		if inFile[name], err = ReadPatterns(a, "iexclude-file", name); err != nil {
			return nil, nil, err
		}
		folded = append(folded, inFile[name]...)
	}
	if applied, err = compileExcludes(exact, folded); err == nil {
		asTyped, err = f.Order.asTyped(inFile)
	}
	return applied, asTyped, err
}

// compileExcludes reads patterns as they are typed on this machine, in the current folder.
func compileExcludes(exact, folded []string) (*snapshot.Matcher, error) {
	m, err := snapshot.Excluding(exact, folded)
	if err != nil {
		return nil, exit.UsageError(err)
	}
	return m, nil
}
