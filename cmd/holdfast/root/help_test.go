package root

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/internal/prose"
)

func helpOf(t *testing.T, args ...string) string {
	t.Helper()
	a, out, errs := clitest.New()
	if code := Execute(t.Context(), append([]string{}, args...), a); code != 0 || errs.Len() > 0 {
		t.Fatalf("%q: exit code %d, %s", args, code, errs)
	}
	return out.String()
}

func TestBeginnersHelp(t *testing.T) {
	rows := regexp.MustCompile(`(?m)^  [a-z-]+ +[a-z]`)
	short := helpOf(t)
	if n := len(rows.FindAllString(short, -1)); n != 18 || !strings.Contains(short, "holdfast help all") || strings.Count(short, "\n") > 23 {
		t.Errorf("%d commands:\n%s", n, short)
	}
	if short != helpOf(t, "--help") || short != helpOf(t, "help") {
		t.Error("--help and help differ from the short help")
	}
	for _, c := range firstCommands() {
		description, _, _ := strings.Cut(helpOf(t, c.name, "--help"), "\nFlags:")
		short += description
	}
	if words := clitest.Jargon(short); len(words) > 0 {
		t.Errorf("%q in:\n%s", words, short)
	}
}

func TestHelpAllListsTheWholeTree(t *testing.T) {
	a, _, _ := clitest.New()
	all := helpOf(t, "help", "all")
	for todo := newRoot(a).Commands(); len(todo) > 0; todo = todo[1:] {
		c := todo[0]
		if c.Hidden {
			continue
		}
		todo = append(todo, c.Commands()...)
		row := regexp.MustCompile(`(?m)^  ` + strings.TrimPrefix(c.CommandPath(), "holdfast ") + `(  |$)`)
		if n := len(row.FindAllString(all, -1)); n != 1 {
			t.Errorf("%s is listed %d times", c.CommandPath(), n)
		}
	}
}

func TestOnlyASwitchThatIsOnShowsItsValues(t *testing.T) {
	for _, args := range [][]string{{"setup", "--help"}, {"help", "all"}} {
		if help := helpOf(t, args...); strings.Contains(help, "--json[") || !strings.Contains(help, "--json  ") {
			t.Errorf("%q:\n%s", args, help)
		}
	}
	if help := helpOf(t, "backup", "--help"); !strings.Contains(help, "--sqlite[=true|false]") {
		t.Errorf("the help does not show how to turn --sqlite off:\n%s", help)
	}
}

func TestTopicsHideNoCommand(t *testing.T) {
	a, _, _ := clitest.New()
	for _, topic := range topics {
		for _, name := range topic.names {
			if _, _, err := newRoot(a).Find([]string{name}); err == nil {
				t.Errorf("%s is a command too", name)
			}
			if help := helpOf(t, "help", name); !strings.Contains(help, "\n  "+topic.wishes[0].command+"\n") {
				t.Errorf("help %s:\n%s", name, help)
			}
		}
	}
}

func TestUnknownWordsNameTheRightCommand(t *testing.T) {
	for line, want := range map[string]string{
		"delete": "forget", "verify": "check", "prune": "compact", "init": "setup", "admit": "network",
		"help delete": "forget", "help exclude": "config", "help no-such-topic": "alarms", "help vault papr": "paper",
	} {
		a, out, errs := clitest.New()
		if code := Execute(t.Context(), strings.Fields(line), a); code != 64 || out.Len() > 0 || !strings.Contains(errs.String(), want) {
			t.Errorf("%s: exit code %d, and no %q in: %s%s", line, code, want, out, errs)
		}
	}
}

func TestEverydayHelpUsesPlainWords(t *testing.T) {
	jargon := regexp.MustCompile(`(?i)\b(seat|operator|member|charter|segment|shard)s?\b`)
	ofNetworks := regexp.MustCompile(`network|handed over`)
	a, _, _ := clitest.New()
	var commands []*cobra.Command
	for _, c := range newRoot(a).Commands() {
		if slices.Contains(strings.Fields("setup run backup snapshots restore status check repair forget compact stats store offsite"), c.Name()) {
			commands = append(append(commands, c), c.Commands()...)
		}
	}
	for _, c := range commands {
		if ofNetworks.MatchString(c.Short) {
			continue
		}
		sentences := append(strings.Split(c.Long, ". "), c.Short)
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden && !strings.Contains(f.Name, "operator") {
				sentences = append(sentences, f.Usage)
			}
		})
		for _, sentence := range sentences {
			if jargon.MatchString(sentence) && !ofNetworks.MatchString(sentence) {
				t.Errorf("%s: %s", c.CommandPath(), sentence)
			}
		}
	}
}

func TestHelpAgreesWithTheReadme(t *testing.T) {
	readme, err := os.ReadFile("../../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	if claim, _, _ := strings.Cut(rootHelp, "\n"); !strings.Contains(string(readme), claim) {
		t.Errorf("the README does not say %q", claim)
	}
	short := helpOf(t)
	for _, example := range regexp.MustCompile(`(?m)(?:^|[$|] )holdfast ([a-z]+) .*[^.\n]$`).FindAllStringSubmatch(string(readme), -1) {
		if !strings.Contains(short, "\n  "+example[1]+" ") {
			t.Errorf("the short help lacks the command of %q", example[0])
		}
	}
}

func TestUsualFlagsComeFirst(t *testing.T) {
	for path, names := range usualFlags() {
		help := helpOf(t, append(strings.Fields(path)[1:], "--help")...)
		examples, rest, _ := strings.Cut(help, "\nUsual flags:\n")
		usual, rest, _ := strings.Cut(rest, "\n\n")
		description, all, _ := strings.Cut(rest, "\nFlags:\n")
		if !strings.Contains(examples, "\nExamples:\n  "+path) || strings.Count(examples, "\n") > 23 || description == "" {
			t.Errorf("%s does not begin with examples, before its description:\n%s", path, help)
		}
		row := regexp.MustCompile(`(?m)^  (?:-\w,|   ) --([\w-]+)`)
		var shown []string
		for _, m := range row.FindAllStringSubmatch(usual, -1) {
			shown = append(shown, m[1])
		}
		if !slices.Equal(shown, names) {
			t.Errorf("%s shows %q first, want %q", path, shown, names)
		}
		a, _, _ := clitest.New()
		c, _, err := newRoot(a).Find(strings.Fields(path)[1:])
		if err != nil {
			t.Fatal(err)
		}
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden && !regexp.MustCompile(`--`+f.Name+`\b`).MatchString(all) {
				t.Errorf("%s does not list --%s", path, f.Name)
			}
		})
	}
}

// Fitting moves only blanks, and only an example may be too wide.
func TestEveryHelpFits(t *testing.T) {
	a, _, _ := clitest.New()
	for todo := append(newRoot(a).Commands(), newRoot(a)); len(todo) > 0; todo = todo[1:] {
		c := todo[0]
		if c.HasParent() {
			todo = append(todo, c.Commands()...)
		}
		usage, examples := c.UsageString(), strings.Split(c.Example, "\n")
		whole := strings.Fields(strings.Join(helpLines(c, usage, 1<<20), "\n"))
		for _, width := range []int{60, 80, 120} {
			lines := helpLines(c, usage, width)
			if !slices.Equal(strings.Fields(strings.Join(lines, "\n")), whole) {
				t.Errorf("%s: the words differ in %d columns", c.CommandPath(), width)
			}
			for _, line := range examples {
				if !slices.Contains(lines, line) {
					t.Errorf("%s: the example %q is broken", c.CommandPath(), line)
				}
			}
			for _, line := range lines {
				// A default may be a path of any length.
				if width >= 80 && prose.Columns(line) > width && !slices.Contains(examples, line) && len(strings.Fields(line)) > 1 {
					t.Errorf("%s: wider than %d columns: %q", c.CommandPath(), width, line)
				}
			}
		}
	}
}
