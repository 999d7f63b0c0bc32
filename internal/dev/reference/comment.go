package reference

import (
	"cmp"
	"errors"
	"fmt"
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"regexp"
	"strings"
)

var (
	pagePath     = regexp.MustCompile(`\bdocs/([\w/-]+\.md)(#[\w-]+)?`)
	constantLink = regexp.MustCompile(`\[(?:` + module + `/([\w/]+)\.)?(\w+)\]`)

	errNoConstant = errors.New("no constant of that name is made of literals and units of time")
)

func code(text string) string { return "`" + text + "`" }

// linked turns the paths of pages into links from docs/reference.
func linked(text string) string { return pagePath.ReplaceAllString(text, "[$1](../$1$2)") }

// markdown returns a comment of a package as the reference shows it. A doc link to a constant gives its value.
func (s *source) markdown(dir, comment string) string {
	return linked(constantLink.ReplaceAllStringFunc(comment, func(link string) string {
		m := constantLink.FindStringSubmatch(link)
		value, err := shownValue(s.packageIn(cmp.Or(m[1], dir)).constants[m[2]])
		if err != nil {
			s.failf("%s: a comment names %s: %w", dir, link, err)
		}
		return value
	}))
}

// shownValue returns a constant as a user would write it. Units of package time make it a duration,
// and a shift makes it a size.
func shownValue(e ast.Expr) (string, error) {
	if e == nil {
		return "", errNoConstant
	}
	written := types.ExprString(e)
	inSeconds := strings.NewReplacer("time.Hour", "3600", "time.Minute", "60", "time.Second", "1").Replace(written)
	v, err := types.Eval(token.NewFileSet(), nil, token.NoPos, inSeconds)
	switch {
	case err != nil || v.Value == nil:
		return "", errNoConstant
	case v.Value.Kind() == constant.String:
		return code(constant.StringVal(v.Value)), nil
	case v.Value.Kind() != constant.Int:
		return "", errNoConstant
	}
	n, _ := constant.Int64Val(v.Value)
	switch {
	case inSeconds != written:
		return inLargestUnit(n, 60, "s", "min", "h"), nil
	case strings.Contains(written, "<<"):
		return inLargestUnit(n, 1024, "B", "KiB", "MiB", "GiB", "TiB"), nil
	}
	return fmt.Sprint(n), nil
}

func inLargestUnit(n, step int64, units ...string) string {
	for len(units) > 1 && n%step == 0 {
		n, units = n/step, units[1:]
	}
	return code(fmt.Sprint(n, units[0]))
}
