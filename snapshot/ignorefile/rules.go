package ignorefile

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/git-pkgs/gitignore"
)

// Limits of the files that apply in one folder, and of the work for one path.
const (
	maxNested   = 32
	maxPatterns = 5000
	maxWeight   = 128 << 10
	maxSteps    = 1 << 24
)

var (
	errTooMany = fmt.Errorf("with those above it, there are more than %d files, %d patterns or %d KiB", maxNested, maxPatterns, maxWeight>>10)
	errTooSlow = errors.New("its patterns take too long to match")
)

// Rules are the ignore files that apply in a folder: its own and those above it. Nil has none. Rules never change, and
// are safe for concurrent use. Paths are absolute, use slashes and end with none, so the root is empty.
type Rules struct {
	files   []placed // from the top down
	weight  weight
	matcher *gitignore.Matcher
}

type placed struct {
	folder string
	file   File
}

// With returns the rules for a folder that has a file of its own. The folder lies below those of r.
func (r *Rules) With(folder string, f File) (*Rules, error) {
	next := &Rules{files: []placed{{folder, f}}, weight: f.weight, matcher: gitignore.New("")} // without a root it reads nothing
	if r != nil {
		next.files, next.weight = slices.Concat(r.files, next.files), r.weight.plus(f.weight)
	}
	isHeavy := next.weight.patterns > maxPatterns || next.weight.all > maxWeight
	if isHeavy || len(next.files) > maxNested {
		return nil, errTooMany
	}
	for _, p := range next.files {
		next.matcher.AddPatternsWithSource([]byte(p.file.forLibrary), next.relative(p.folder), p.folder)
	}
	return next, nil
}

func (r *Rules) relative(path string) string {
	return strings.TrimPrefix(strings.TrimPrefix(path, r.files[0].folder), "/")
}

// Folder returns the innermost folder with a file. R must not be nil.
func (r *Rules) Folder() string { return r.files[len(r.files)-1].folder }

// Rule is a pattern that leaves something out, and the folder of its file. The zero Rule leaves nothing out.
type Rule struct{ Pattern, Folder string }

// Ignores reports whether there is such a pattern.
func (r Rule) Ignores() bool { return r.Pattern != "" }

// Verdict says what leaves a path out, if it is a folder and if it is anything else.
type Verdict struct{ AsFolder, AsFile Rule }

// As returns one of the two.
func (v Verdict) As(isFolder bool) Rule {
	if isFolder {
		return v.AsFolder
	}
	return v.AsFile
}

// IgnoresAnyType reports whether the path is left out, whatever is there.
func (v Verdict) IgnoresAnyType() bool { return v.AsFolder.Ignores() && v.AsFile.Ignores() }

// Match judges a path below Folder. What lies in an ignored folder is ignored too. It fails if that could take too long.
func (r *Rules) Match(path string) (Verdict, error) {
	if r == nil {
		return Verdict{}, nil
	}
	path = r.relative(path)
	if r.weight.steps(path) > maxSteps {
		return Verdict{}, errTooSlow
	}
	asFolder := r.matcher.MatchDetail(path + "/")
	asFile := asFolder
	if strings.HasSuffix(asFolder.Pattern, "/") { // any other pattern decides for files too
		asFile = r.matcher.MatchDetail(path)
	}
	return Verdict{ruleOf(asFolder), ruleOf(asFile)}, nil
}

func ruleOf(m gitignore.MatchResult) Rule {
	if !m.Ignored {
		return Rule{}
	}
	return Rule{m.Pattern, m.Source}
}
