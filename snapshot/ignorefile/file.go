package ignorefile

import (
	"errors"
	"fmt"
	"strings"

	"holdfast/internal/lazy"
)

// MaxSize is the size of the largest file, in bytes.
const MaxSize = 64 << 10

const (
	maxLine = 1024
	bom     = "\xef\xbb\xbf"
)

var (
	errSize    = fmt.Errorf("it is larger than %d KiB", MaxSize>>10)
	errLine    = fmt.Errorf("it has a pattern of more than %d bytes", maxLine)
	errNotText = errors.New("it has a zero byte; save it as UTF-8")
	errLineEnd = errors.New("its lines end with CR alone; save it with LF or CRLF line ends")
)

// CheckName returns an error unless name can be that of an ignore file.
func CheckName(name string) error {
	isSpecial := name == "" || name == "." || name == ".."
	if isSpecial || strings.ContainsAny(name, "/\\\x00") {
		return fmt.Errorf("%q is not a file name without a folder, such as .backupignore", name)
	}
	return nil
}

// CheckLineEnds returns an error for content whose lines are separated by CR alone. Parse reads that as one line, as
// git does. It must go on doing so, because snapshots have recorded such lines.
func CheckLineEnds(content []byte) error {
	text := strings.Trim(string(content), "\r\n")
	if strings.Contains(text, "\r") && !strings.Contains(text, "\n") {
		return errLineEnd
	}
	return nil
}

// File is the patterns of one ignore file. The zero File has none.
type File struct {
	text       string
	forLibrary string // the same patterns, and those of keptBelow
	weight     weight
}

// Parse reads the content of an ignore file. As in git, a malformed pattern matches nothing.
func Parse(content []byte) (f File, _ error) {
	if len(content) > MaxSize {
		return File{}, errSize
	}
	if strings.Contains(string(content), "\x00") {
		return File{}, errNotText
	}
	var patterns, forLibrary []string
	for line := range strings.SplitSeq(strings.TrimPrefix(string(content), bom), "\n") {
		if strings.Trim(strings.TrimSuffix(line, "\r"), " ") == "" || line[0] == '#' {
			continue
		}
		if len(line) > maxLine {
			return File{}, errLine
		}
		if !strings.HasSuffix(line, "\r\r") { // otherwise the first of them belongs to the pattern
			line = strings.TrimSuffix(line, "\r")
		}
		patterns = append(patterns, line)
		forLibrary = append(append(forLibrary, line), keptBelow(line)...)
	}
	for _, pattern := range forLibrary {
		f.weight = f.weight.plus(weightOf(pattern))
	}
	f.text, f.forLibrary = join(patterns), join(forLibrary)
	return f, nil
}

// join returns the content of a file with these patterns.
func join(patterns []string) string {
	text := strings.Join(patterns, "\n")
	if strings.HasPrefix(text, bom) { // this one belongs to the first pattern
		return bom + text
	}
	return text
}

// starsAfterName matches an exception whose first wildcard is ** at the end of a name, such as !/src**.
var starsAfterName = lazy.Regexp(`^(![^*?[\\]*[^*?[\\/])\*\*+(/.*)? *$`)

// keptBelow returns the second pattern that such an exception needs, if it has a slash before its end.
// Git 2.39 lets those stars match slashes too. The library does not, and would hide what that git keeps.
func keptBelow(pattern string) []string {
	parts := starsAfterName().FindStringSubmatch(pattern)
	if parts == nil || !strings.Contains(strings.TrimRight(pattern, "/ "), "/") {
		return nil
	}
	return []string{parts[1] + "*/**" + parts[2]}
}

// String returns the patterns, without comments and empty lines. Parse reads that as the same File.
func (f File) String() string { return f.text }
