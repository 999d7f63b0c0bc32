package guarding

import (
	"cmp"
	"errors"
	"strings"

	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/exit"
	"holdfast/recovery/paper"
)

func LanguageFlag(fl *pflag.FlagSet, tag *string) {
	fl.StringVar(tag, "language", paper.English, "language of the pages for printing: "+strings.Join(paper.Languages(), ", "))
}

func LanguageOf(tag string) (paper.Language, error) {
	l, err := paper.LoadLanguage(cmp.Or(tag, paper.English))
	if errors.Is(err, paper.ErrLanguage) {
		err = exit.BadValue("language", err)
	}
	return l, err
}
