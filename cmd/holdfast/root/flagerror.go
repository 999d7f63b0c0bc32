package root

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
)

// explainFlagError answers an unknown flag with the command's flags that have a word more or less, such as --add-exclude for --exclude.
func explainFlagError(a *cli.App, c *cobra.Command, err error) error {
	unknown := new(pflag.NotExistError)
	if !errors.As(err, &unknown) {
		return a.FlagError(err)
	}
	typed := unknown.GetSpecifiedName()
	var similar []string
	c.Flags().VisitAll(func(f *pflag.Flag) {
		isSimilar := hasWords(f.Name, typed) || hasWords(typed, f.Name)
		if isSimilar && !f.Hidden {
			similar = append(similar, "--"+f.Name)
		}
	})
	if len(similar) == 0 {
		return exit.UsageError(err)
	}
	return exit.WithHint(err, exit.Usage, "this command takes "+strings.Join(similar, ", ")+"; run it with --help to see an example")
}

// hasWords reports whether the name of a flag begins or ends with another.
func hasWords(name, part string) bool {
	return strings.HasPrefix(name, part+"-") || strings.HasSuffix(name, "-"+part)
}
