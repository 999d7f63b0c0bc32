package root

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/dev/reference"
)

const referenceHead = `# Commands

<!-- Generated from the help texts: HOLDFAST_WRITE_DOCS=1 go test ./cmd/holdfast/root -run TestCommandReference -->

This page has every command with its flags, as ` + "`holdfast COMMAND --help`" + ` shows them. A flag that several commands share is
described at the first of them. See also the
[input syntax](local-files.md#input-syntax), the [exit codes](exit-codes.md) and the [JSON messages](json.md).
The commands and flags that exist only for restic's scripts are in [Moving from restic](../guides/move.md).
`

func TestCommandReferenceIsCurrent(t *testing.T) {
	reference.CheckPage(t, "commands.md", commandReference())
}

// A default that comes from the environment would make the page differ between machines.
func TestCommandReferenceIgnoresTheEnvironment(t *testing.T) {
	before := strings.Split(commandReference(), "\n")
	for _, name := range strings.Fields("HOME USER TMPDIR XDG_CONFIG_HOME XDG_CACHE_HOME XDG_DATA_HOME HOLDFAST_HOME HOLDFAST_CACHE " +
		"HOLDFAST_CONFIG HOLDFAST_NODE HOLDFAST_VAULT RESTIC_HOST RESTIC_REPOSITORY LANG COLUMNS") {
		t.Setenv(name, "/elsewhere")
	}
	for line := range strings.SplitSeq(commandReference(), "\n") {
		if !slices.Contains(before, line) {
			t.Errorf("this line depends on the environment: %s", line)
		}
	}
}

func commandReference() string {
	root := newRoot(&cli.App{})
	root.InitDefaultCompletionCmd()
	root.InitDefaultVersionFlag()
	page := &referencePage{describedAt: map[string]string{}}
	page.WriteString(referenceHead)
	writeCommand(page, root)
	return page.String()
}

func TestCommandReferenceDescribesAFlagOnce(t *testing.T) {
	seen := map[string]bool{}
	for line := range strings.Lines(commandReference()) {
		if strings.HasPrefix(line, "| `-") && seen[line] {
			t.Errorf("this row is repeated: %s", line)
		}
		seen[line] = true
	}
}

// referencePage is the text of commands.md so far.
type referencePage struct {
	strings.Builder
	describedAt map[string]string // the command that has a flag's row, by that row
}

func writeCommand(page *referencePage, c *cobra.Command) {
	fmt.Fprintf(page, "\n## %s\n\n%s\n", c.CommandPath(), strings.TrimRight(markdown(cmp.Or(c.Long, c.Short)), "\n"))
	subs := slices.DeleteFunc(slices.Clone(c.Commands()), func(sub *cobra.Command) bool { return sub.Hidden })
	if _, arguments, ok := strings.Cut(c.Use, " "); ok {
		fmt.Fprintf(page, "\nUsage: `%s %s`\n", c.CommandPath(), arguments)
	}
	if len(c.Aliases) > 0 {
		fmt.Fprintf(page, "\nOther names: `%s`\n", strings.Join(c.Aliases, "`, `"))
	}
	if c.Example != "" {
		example := strings.ReplaceAll("\n"+strings.TrimRight(c.Example, "\n"), "\n  ", "\n")
		fmt.Fprintf(page, "\n```sh%s\n```\n", example)
	}
	if len(subs) > 0 {
		page.WriteString("\n| Command | Purpose |\n|---|---|\n")
	}
	for _, sub := range subs {
		fmt.Fprintf(page, "| [%s](#%s) | %s |\n", sub.Name(), strings.ReplaceAll(sub.CommandPath(), " ", "-"), markdown(sub.Short))
	}
	writeFlags(page, c, len(subs) > 0)
	for _, sub := range subs {
		if c.Name() != "completion" { // cobra's own commands, one for each shell
			writeCommand(page, sub)
		} else {
			fmt.Fprintf(page, "\n## %s\n\n%s\n", sub.CommandPath(), markdown(sub.Short))
		}
	}
}

// writeFlags lists an inherited flag only at the command that defines it. A flag that an earlier command has
// with the same meaning and default is only named, with a link to that command.
func writeFlags(page *referencePage, c *cobra.Command, hasSubs bool) {
	head := "\n| Flag | Meaning | Default |\n|---|---|---|\n"
	shared := map[string][]string{} // by the earlier command
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if f.Hidden {
			return
		}
		row := flagRow(f, hasSubs && c.PersistentFlags().Lookup(f.Name) != nil)
		if earlier, isShared := page.describedAt[row]; isShared {
			shared[earlier] = append(shared[earlier], "`--"+f.Name+"`")
			return
		}
		page.describedAt[row] = c.CommandPath()
		page.WriteString(head + row)
		head = ""
	})
	if len(shared) > 0 {
		page.WriteString("\nShared flags:\n\n")
	}
	for _, earlier := range slices.Sorted(maps.Keys(shared)) {
		fmt.Fprintf(page, "- as in [%s](#%s): %s\n",
			strings.TrimPrefix(earlier, "holdfast "), strings.ReplaceAll(earlier, " ", "-"), strings.Join(shared[earlier], ", "))
	}
}

func flagRow(f *pflag.Flag, isInherited bool) string {
	value, text := pflag.UnquoteUsage(f)
	name := "--" + f.Name
	if f.Shorthand != "" {
		name = "-" + f.Shorthand + ", " + name
	}
	if value != "" && f.NoOptDefVal == "" {
		name += " " + value
	}
	if isInherited {
		text += "; also for the commands below"
	}
	return fmt.Sprintf("| `%s` | %s | %s |\n", strings.ReplaceAll(name, "|", `\|`),
		markdown(strings.Join(strings.Fields(text), " ")), markdown(shownDefault(f)))
}

// shownDefault is empty for a zero value, and where the flag's own text gives the default.
func shownDefault(f *pflag.Flag) string {
	value := portableDefault(f)
	if strings.Contains(f.Usage, "(default") || slices.Contains([]string{"false", "0", "0s", "0 B", "[]"}, value) {
		return ""
	}
	return value
}
