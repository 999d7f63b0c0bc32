package main

import (
	"strings"

	"github.com/spf13/pflag"
)

// patternOrder is the order in which a backup's pattern flags were typed. They are applied in
// another: --exclude, --exclude-file, --iexclude.
type patternOrder []patternArg

// patternArg is one use of such a flag.
type patternArg struct {
	flag  string
	rank  int // a higher one is applied later
	value string
}

// watch records each use of the flags, which must be defined.
func (o *patternOrder) watch(flags *pflag.FlagSet) {
	for rank, name := range []string{"exclude", "exclude-file", "iexclude"} {
		f := flags.Lookup(name)
		f.Value = watched{f.Value, func(value string) { *o = append(*o, patternArg{name, rank, value}) }}
		f.DefValue = "" // or help shows []
	}
}

// tooEarly returns the first pattern with ! that is applied before a flag that it was typed after,
// and that flag. The pattern is empty if there is none. InFile has the patterns of each --exclude-file.
func (o patternOrder) tooEarly(inFile map[string][]string) (pattern, flag string) {
	var last patternArg // of those so far, the one that is applied last
	for _, arg := range o {
		if arg.rank >= last.rank {
			last = arg
			continue
		}
		patterns := []string{arg.value}
		if arg.flag == "exclude-file" {
			patterns = inFile[arg.value]
		}
		for _, p := range patterns {
			if strings.HasPrefix(p, "!") {
				return p, last.flag
			}
		}
	}
	return "", ""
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
