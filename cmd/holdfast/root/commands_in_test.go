package root

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"
)

// namedCommand is a command line inside a sentence.
type namedCommand struct {
	Cmd   *cobra.Command // the root if no verb follows the program's name
	Args  []string       // flags, their values and arguments
	Next  string         // the word of the sentence that follows directly, if any
	Start int
	End   int
}

var programName = regexp.MustCompile(`(?:^|[\s(])(holdfast) `)

// commandsIn finds the command lines in a text. One ends at a punctuation mark, or before a word that
// is neither a flag, nor its value, nor looks like an argument.
func commandsIn(root *cobra.Command, text string) (all []namedCommand) {
	for _, m := range programName.FindAllStringSubmatchIndex(text, -1) {
		all = append(all, readCommand(root, text, m[2], m[3]))
	}
	return all
}

func readCommand(root *cobra.Command, text string, start, end int) namedCommand {
	c := namedCommand{Cmd: root, Start: start, End: end}
	for strings.HasPrefix(text[c.End:], " ") {
		word := firstWord(text[c.End+1:])
		after := text[c.End+1+len(word):]
		below := slices.IndexFunc(c.Cmd.Commands(), func(sub *cobra.Command) bool { return sub.Name() == word })
		switch {
		case below >= 0 && len(c.Args) == 0:
			c.Cmd = c.Cmd.Commands()[below]
		case word != "" && (c.needsValue() || looksLikeArgument(word) || len(c.Args) == 0 && strings.HasPrefix(after, " --") && c.takesArguments()):
			c.Args = append(c.Args, word)
		default:
			c.Next = word
			return c
		}
		c.End += 1 + len(word)
	}
	return c
}

var commandWord = regexp.MustCompile(`^(?:'[^']*'|\S*[^\s,;:.)])?`)

// firstWord returns the word, quoted or not, that a text begins with, without the punctuation after it.
func firstWord(text string) string { return commandWord.FindString(text) }

// looksLikeArgument accepts flags, placeholders, IDs and paths.
func looksLikeArgument(word string) bool {
	return word == "latest" || word[0] == '-' || word[0] == '\'' ||
		word[0] != '(' && strings.ContainsFunc(word, func(r rune) bool { return unicode.IsUpper(r) || unicode.IsDigit(r) || r == '/' || r == '.' })
}

// needsValue reports whether the last word is a flag that takes the next one.
func (c namedCommand) needsValue() bool {
	if len(c.Args) == 0 {
		return false
	}
	name, isFlag := strings.CutPrefix(c.Args[len(c.Args)-1], "--")
	f := c.Cmd.Flag(name)
	return isFlag && f != nil && f.NoOptDefVal == ""
}

func (c namedCommand) takesArguments() bool {
	usage := strings.Fields(c.Cmd.Use)
	return len(usage) > 1 && !strings.HasPrefix(usage[1], "-")
}
