package backupflags

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/lazy"
	"holdfast/internal/system/workdir"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/guardian"
)

// ReadList refuses a list that an earlier one has used up, as happens to a pipe under any of its names.
// It also refuses a file with a key: lines that match nothing are printed.
func ReadList(a *cli.App, origin Origin, name string, limits ListLimits) ([]byte, error) {
	p, from, err := readListFile(a, origin.Dir, name, limits)
	switch {
	case HoldsSecret(p):
		return nil, fmt.Errorf("%s holds a recovery kit, a share or a key, and is not a list; to leave a file out of the backup, use %s", name, origin.Name("exclude"))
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
	secretLine = lazy.Regexp(`(?mi)^\s*(phrase:(\s+[a-z]+){12}|(secret:|holdfast-key: \w+)\s+[a-z0-9+/]{40})`)
	// pathLine is a line with a path or a pattern, whose parts may be in the word list.
	pathLine = lazy.Regexp(`(?m)^.*[/\\*].*$`)
)

// HoldsSecret reports whether a file begins with a kit, the 24 words, a share or a key.
func HoldsSecret(p []byte) bool {
	const head = 16 << 10
	text := typed.Scanned(typed.Letter(p[:min(len(p), head)]))
	if _, err := guardian.ParseCode(text); err == nil || secretLine().MatchString(text) {
		return true
	}
	e, err := seal.ParsePhrase(pathLine().ReplaceAllString(text, ""))
	// The checksum has 8 bits, and may fit names that repeat a few words, such as image1.raw.
	const leastDistinct = 18
	return err == nil && len(slices.Compact(slices.Sorted(strings.FieldsSeq(e.Phrase())))) >= leastDistinct
}

// readListFile also returns which file it has read; nil if that is unknown.
func readListFile(a *cli.App, dir workdir.Dir, name string, limits ListLimits) (p []byte, from fs.FileInfo, err error) {
	in := a.In
	switch {
	case name != "-":
		f, err := os.Open(dir.Path(name))
		if err != nil {
			return nil, nil, workdir.AsGiven(err, name)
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
	if p, err = ReadLimited(in, limits); err != nil {
		if name != "-" {
			err = workdir.AsGiven(err, name)
		}
		err = fmt.Errorf("%s: %w", name, err)
	}
	return p, from, err
}

// Excludes compiles the patterns of flags and files, for Exclude and AsTyped of archiver.Options.
func Excludes(a *cli.App, f Settings) (applied, asTyped *snapshot.Matcher, err error) {
	exact := slices.Clone(f.Exclude)
	inFile := map[string][]string{}
	for _, name := range f.ExcludeFiles {
		if inFile[name], err = ReadPatterns(a, f.Origin, "exclude-file", name); err != nil {
			return nil, nil, err
		}
		exact = append(exact, inFile[name]...)
	}
	folded := slices.Clone(f.Iexclude)
	for _, name := range f.Restic.IexcludeFiles {
		if inFile[name], err = ReadPatterns(a, f.Origin, "iexclude-file", name); err != nil {
			return nil, nil, err
		}
		folded = append(folded, inFile[name]...)
	}
	if kept := keptOnlyAtTop(slices.Concat(exact, folded)); kept != "" {
		a.Warn("the pattern * leaves out folders too, so %s keeps nothing inside them; to take such files at any depth, list them with %s",
			visible.Name(kept), f.Origin.Name("files-from"))
	}
	if applied, err = compileExcludes(f.Origin.Dir, exact, folded); err == nil {
		asTyped, err = f.Order.asTyped(f.Origin.Dir, inFile)
	}
	return applied, asTyped, err
}

// compileExcludes reads patterns as they are typed on this machine, in a folder.
func compileExcludes(dir workdir.Dir, exact, folded []string) (m *snapshot.Matcher, err error) {
	exact, folded = WithHome(exact), WithHome(folded)
	if dir == "" {
		m, err = snapshot.Excluding(exact, folded)
	} else {
		m, err = snapshot.ExcludingFrom(string(dir), exact, folded)
	}
	if err != nil {
		return nil, exit.UsageError(err)
	}
	return m, nil
}
