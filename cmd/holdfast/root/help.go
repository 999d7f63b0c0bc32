package root

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/lazy"
	"holdfast/internal/prose"
)

const rootHelp = `holdfast keeps your data safe from a dead disk, a fire or one bad administrator.
It encrypts backups, S3 buckets and IPFS data, and keeps them on disks or peers.
One friend can keep a copy that your machine cannot delete.`

// firstCommand is a row of the short help. Its summary fits one line.
type firstCommand struct{ name, summary string }

// firstCommands are what the short help shows, in the order in which a beginner needs them.
func firstCommands() []firstCommand {
	return []firstCommand{
		{"setup", "set up nightly backups of some folders, and make the first one"},
		{"status", "show whether your data is safe"},
		{"run", "back up now, as the nightly job does"},
		{"ui", "manage your data in a web browser"},
		{"backup", "store files, folders or a stream as a snapshot"},
		{"snapshots", "list the snapshots"},
		{"find", "search all snapshots for a file"},
		{"history", "list the versions of a file, and bring one back"},
		{"restore", "write a snapshot's files into a folder"},
		{"forget", "delete snapshots"},
		{"store", "show, add or replace the disks that hold your backups"},
		{"offsite", "keep a copy at a friend, in a bucket or on a disk"},
		{"recover", "get your data back on an empty machine"},
		{"put", "store one file, which holdfast get reads by its content ID (CID)"},
		{"serve", "let other programs use the store, such as S3 clients"},
		{"network", "create or join a network of peers"},
		{"guardian", "approve or veto another person's deletions, or help with a recovery"},
		{"demo", "demonstrate backup, failures and recovery on this machine"},
	}
}

// helpFunc prints the help of any command, fitted to the terminal.
func helpFunc(a *cli.App) func(*cobra.Command, []string) {
	return func(c *cobra.Command, _ []string) {
		usage := c.UsageString()
		if !c.HasParent() {
			usage = firstUsage()
		}
		printHelp(a, c, usage)
	}
}

func printHelp(a *cli.App, c *cobra.Command, usage string) {
	for _, line := range helpLines(c, usage, cmp.Or(a.Width(), cli.DefaultWidth)) {
		a.Printf("%s\n", line)
	}
}

// firstUsage fits a screen of 24 lines, together with rootHelp.
func firstUsage() string {
	text := "Start with these (holdfast help all lists all; COMMAND --help explains one):\n"
	for _, c := range firstCommands() {
		text += fmt.Sprintf("  %-10s %s\n", c.name, c.summary)
	}
	return text
}

// helpLines fits a command's description and usage to a width. Examples stay whole, to be copied.
// A command with usual flags begins with its examples and those flags, and the details follow.
func helpLines(c *cobra.Command, usage string, width int) []string {
	description := append(describe(cmp.Or(c.Long, c.Short), width), "")
	usual := usualFlagRows(c)
	head, rest, found := strings.Cut(usage, c.Example+"\n\n")
	if usual == "" || !found {
		return append(description, usageLines(usage, width)...)
	}
	first := c.CommandPath() + ": " + c.Short + "\n\n" + head + c.Example + "\n\nUsual flags:\n" + usual
	return slices.Concat(usageLines(first, width), []string{""}, description, usageLines(rest, width))
}

// usualFlags are the few flags that most people need, for the commands that have many. The first matters most.
func usualFlags() map[string][]string {
	return map[string][]string{
		"holdfast setup":   {"store", "schedule", "exclude", "mail", "continuous", "phrase-file", "yes"},
		"holdfast backup":  {"exclude", "tag", "stdin-name", "dry-run"},
		"holdfast restore": {"target", "include", "at", "verify", "dry-run"},
		"holdfast recover": {"phrase-file", "target", "store", "offsite", "key-file", "guardian"},
	}
}

// usualFlagRows lists a command's usual flags. It is empty for a command that has none.
func usualFlagRows(c *cobra.Command) string {
	usual := pflag.NewFlagSet(c.Name(), pflag.ContinueOnError)
	usual.SortFlags = false
	for _, name := range usualFlags()[c.CommandPath()] {
		if f := c.Flag(name); f != nil {
			usual.AddFlag(f)
		}
	}
	return usual.FlagUsages()
}

// usageLines fits all rows but the examples to a width.
func usageLines(usage string, width int) (lines []string) {
	inExamples := false
	for line := range strings.SplitSeq(strings.TrimRight(usage, "\n"), "\n") {
		if line != "" && line[0] != ' ' {
			inExamples = line == "Examples:"
		}
		if inExamples {
			lines = append(lines, line)
		} else {
			lines = append(lines, fitRow(plainSwitch(line), width)...)
		}
	}
	return lines
}

// plainSwitch blanks the values that pflag prints after a switch. They stay where the switch is on by default, since
// only =false has an effect there.
func plainSwitch(row string) string {
	const values = "[=true|false]"
	if strings.HasSuffix(row, "(default true)") {
		return row
	}
	return strings.Replace(row, values, strings.Repeat(" ", len(values)), 1)
}

// describe fills paragraphs anew. An indented line is a row of a table, or else an example.
func describe(text string, width int) (lines []string) {
	var paragraph []string
	flush := func() {
		if len(paragraph) > 0 {
			lines = append(lines, strings.Split(prose.Wrap(strings.Join(paragraph, " "), width), "\n")...)
		}
		paragraph = nil
	}
	for line := range strings.SplitSeq(strings.ReplaceAll(strings.TrimRight(text, "\n"), "\t", "  "), "\n") {
		if line != "" && line[0] != ' ' {
			paragraph = append(paragraph, line)
			continue
		}
		if flush(); tableRow().MatchString(line) {
			lines = append(lines, fitRow(line, width)...)
		} else {
			lines = append(lines, line)
		}
	}
	flush()
	return lines
}

// tableRow finds an indented term, and its description after a gap.
var tableRow = lazy.Regexp(`^( +\S.*?)( {2,})(\S.*)$`)

// fitRow wraps a description in its column. The column begins within two fifths of the width, and a term
// that is too long for that gets a line of its own.
func fitRow(line string, width int) (lines []string) {
	m := tableRow().FindStringSubmatch(line)
	if m == nil {
		indent := len(line) - len(strings.TrimLeft(line, " "))
		return prose.Fold(line, strings.Repeat(" ", 2*indent), width)
	}
	term, column := m[1], min(len(m[1])+len(m[2]), width*2/5)
	if len(term)+2 > column {
		lines, term = append(lines, term), ""
	}
	for part := range strings.SplitSeq(prose.Wrap(m[3], width-column), "\n") {
		lines, term = append(lines, fmt.Sprintf("%-*s%s", column, term, part)), ""
	}
	return lines
}
