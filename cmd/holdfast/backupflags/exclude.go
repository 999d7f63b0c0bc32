package backupflags

import (
	"slices"

	"github.com/spf13/pflag"

	"holdfast/internal/system/workdir"
	"holdfast/snapshot"
)

// patternOrder is the order in which a backup's pattern flags were typed, or a job's keys written. They are applied in
// another: --exclude, --exclude-file, --iexclude, --iexclude-file.
type patternOrder []patternArg

// patternArg is one use of such a flag.
type patternArg struct {
	flag  string
	rank  int // a higher one is applied later
	value string
}

// patternSettings lists the settings with patterns in the order in which they are applied.
func patternSettings() []string {
	return []string{"exclude", "exclude-file", "iexclude", "iexclude-file"}
}

func (o *patternOrder) add(setting, value string) {
	*o = append(*o, patternArg{setting, slices.Index(patternSettings(), setting), value})
}

// Watch records each use of the flags, which must be defined.
func (o *patternOrder) Watch(flags *pflag.FlagSet) {
	for _, name := range patternSettings() {
		f := flags.Lookup(name)
		f.Value = watched{f.Value, func(value string) { o.add(name, value) }}
		f.DefValue = "" // or help shows []
	}
}

// asTyped compiles the patterns in this order; nil if they are applied in it. InFile has the
// patterns of each --exclude-file.
func (o patternOrder) asTyped(dir workdir.Dir, inFile map[string][]string) (*snapshot.Matcher, error) {
	if slices.IsSortedFunc(o, func(a, b patternArg) int { return a.rank - b.rank }) {
		return nil, nil
	}
	all := new(snapshot.Matcher)
	for _, arg := range o {
		var exact, folded []string
		switch arg.flag {
		case "exclude":
			exact = []string{arg.value}
		case "exclude-file":
			exact = inFile[arg.value]
		case "iexclude-file":
			folded = inFile[arg.value]
		default:
			folded = []string{arg.value}
		}
		m, err := compileExcludes(dir, exact, folded)
		if err != nil {
			return nil, err
		}
		all.Append(m)
	}
	return all, nil
}

// watched is a flag's value that reports what it is set to.
type watched struct {
	pflag.Value
	tell func(value string)
}

// Set reads what was typed.
func (w watched) Set(value string) error {
	w.tell(value)
	return w.Value.Set(value)
}
