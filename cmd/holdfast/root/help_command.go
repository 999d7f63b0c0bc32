package root

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
)

// extendHelp teaches cobra's help command the word "all" and the topics, and makes any other word an error.
func extendHelp(a *cli.App, root *cobra.Command) {
	root.InitDefaultHelpCmd()
	help, _, _ := root.Find([]string{"help"}) // it has just been added
	root.RemoveCommand(help)                  // cobra adds it again when it runs
	explain, complete := help.Run, help.ValidArgsFunction
	help.Short = "explain a command or a topic; help all lists every command"
	help.Run = nil
	help.RunE = func(c *cobra.Command, args []string) error {
		asked := strings.Join(args, " ")
		if asked == "all" {
			root.InitDefaultCompletionCmd()
			printHelp(a, root, allUsage(root))
			return nil
		}
		if t, ok := topicNamed(asked); ok {
			for _, line := range t.lines(cmp.Or(a.Width(), cli.DefaultWidth)) {
				a.Printf("%s\n", line)
			}
			return nil
		}
		found, rest, err := root.Find(args)
		endsAtCommand := len(rest) == 0 || !found.HasSubCommands()
		if err == nil && endsAtCommand {
			explain(c, args)
			return nil
		}
		return unknownTopic(found, asked, rest[0])
	}
	help.ValidArgsFunction = func(c *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
		words, directive := complete(c, args, begun)
		if len(args) > 0 {
			return words, directive
		}
		further := slices.DeleteFunc(append(topicNames(), "all"), func(name string) bool { return !strings.HasPrefix(name, begun) })
		return append(words, further...), directive
	}
}

// unknownTopic is the error for a word that is neither a topic nor a command below another.
func unknownTopic(below *cobra.Command, asked, word string) error {
	hint := "holdfast help all lists every command, and " + topicsLine()
	below.SuggestionsMinimumDistance = 2
	if similar := below.SuggestionsFor(word); len(similar) > 0 {
		hint = "did you mean " + strings.Join(similar, " or ") + "? " + hint
	}
	return exit.WithHint(fmt.Errorf("there is no help on %q", asked), exit.Usage, strings.TrimSuffix(hint, "."))
}
