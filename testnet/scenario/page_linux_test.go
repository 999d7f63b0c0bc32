//go:build slow

package scenario

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// This file reads a start page: its commands, and the output that it shows.

const startFolder = "../../docs/start/"

// page is what a test can check of a page.
type page struct {
	prompts  []prompt   // the commands in code blocks
	mentions []prompt   // the commands between backticks, in sentences and tables
	excerpts [][]string // the output in code blocks that have no command above it
}

// prompt is a command of a page.
type prompt struct {
	heading string
	shop    string // the name before the dollar sign, if any
	args    []string
	shown   []string // the lines below it, up to the next command or the end of the block
}

func (p prompt) String() string { return "holdfast " + strings.Join(p.args, " ") }

func (p prompt) is(words ...string) bool {
	return len(p.args) >= len(words) && slices.Equal(p.args[:len(words)], words)
}

var (
	commandLine = regexp.MustCompile(`^(?:(\w*)\$ +(\S+)|(holdfast))( .*)?$`)
	mention     = regexp.MustCompile("`holdfast\\s([^`]*)`")
	argument    = regexp.MustCompile(`'[^']*'|"[^"]*"|#.*|\S+`)
)

// readPage fails if a dollar sign is followed by another program.
func readPage(t *testing.T, name string) page {
	t.Helper()
	text, err := os.ReadFile(startFolder + name)
	must(t, err)
	var p page
	blocks, prose := splitPage(string(text))
	for _, m := range mention.FindAllStringSubmatch(prose, -1) {
		p.mentions = append(p.mentions, prompt{args: splitArgs(m[1])})
	}
	for _, b := range blocks {
		var excerpt []string
		below := &excerpt
		for _, line := range b.lines {
			m := commandLine.FindStringSubmatch(line)
			switch {
			case m == nil:
				*below = append(*below, line)
			case m[2]+m[3] != "holdfast":
				t.Fatalf("%s: not a holdfast command: %s", name, line)
			default:
				p.prompts = append(p.prompts, prompt{heading: b.heading, shop: m[1], args: splitArgs(m[4])})
				below = &p.prompts[len(p.prompts)-1].shown
			}
		}
		if excerpt != nil {
			p.excerpts = append(p.excerpts, excerpt)
		}
	}
	return p
}

// codeBlock has the lines of an indented or fenced block, without indentation and empty lines.
type codeBlock struct {
	heading string
	lines   []string
}

// splitPage leaves out fenced blocks in a language other than the shell's, such as diagrams.
func splitPage(text string) (blocks []codeBlock, prose string) {
	var heading, language string
	fenced, afterGap, inBlock := false, true, false
	for raw := range strings.Lines(text) {
		line := strings.TrimSpace(raw)
		switch {
		case strings.HasPrefix(line, "```"):
			fenced, language, inBlock = !fenced, line[3:], false
		case line == "", fenced && !slices.Contains([]string{"", "console", "sh", "text"}, language):
		case fenced, strings.HasPrefix(raw, "    ") && (afterGap || inBlock):
			if !inBlock {
				blocks, inBlock = append(blocks, codeBlock{heading: heading}), true
			}
			last := &blocks[len(blocks)-1]
			last.lines = append(last.lines, line)
		default:
			if h, ok := strings.CutPrefix(line, "## "); ok {
				heading = h
			}
			prose, inBlock = prose+raw, false
		}
		afterGap = line == ""
	}
	return blocks, prose
}

// splitArgs knows quotes around a whole argument, and comments.
func splitArgs(line string) (args []string) {
	for _, arg := range argument.FindAllString(line, -1) {
		if arg[0] != '#' {
			args = append(args, strings.Trim(arg, `'"`))
		}
	}
	return args
}

// masks are what differs between runs or machines: how it looks on a page, and what the program may print instead.
var masks = []struct{ shown, printed string }{
	{`hfinv1\S*`, `hfinv1\w+`},
	{`/home/\w+/`, `/\S+/home/`},
	{`high-street`, `test-high-street`},
	{`/srv/`, `/\S+/srv/`},
	{`\d{4}-\d\d-\d\d \d\d:\d\d:\d\d[+-]\d\d:\d\d`, `\d{4}-\d\d-\d\d \d\d:\d\d:\d\d[+-]\d\d:\d\d`},
	{`\b\d[\d.]* (?:[KMGT]i)?B\b`, `[\d.]+ (?:[KMGT]i)?B`},
	{`\b\d+ of \d+\b`, `\d+ of \d+`},
	{`\b\d+\.\d+\.\d+\b`, `\S+`},                      // the version
	{`\b\d+\.\d+s\b`, `\S+`},                          // how long it took
	{`\(systemd\)`, `\(cron\)`},                       // the test's service manager
	{`\b\w{4}(?:-\w{4}){4}\b`, `\w{4}(?:-\w{4}){4}`},  // a server's fingerprint
	{`\b[0-9a-f]{8}\b`, `[0-9a-f]{8}`},                // an ID
	{`(?:[a-z]+ ){9}[a-z]+$`, `(?:[a-z]+ ){9}[a-z]+`}, // ten words
	{`\b` + operatorName + `(?:(?:,| or) ` + operatorName + `)+`, operatorName + `(?:(?:,| or) ` + operatorName + `)+`}, // in the order of their keys
	{`\b(?:` + fingerprintForms() + `)\b`, `\w{10}`},
}

const operatorName = `(?:bakery|books|cafe|florist|grocer)`

// fingerprintForms matches ten characters of which a later one is a capital or a digit, as in no word.
func fingerprintForms() string {
	var forms []string
	for before := 1; before < 10; before++ {
		forms = append(forms, strings.Repeat(`\w`, before)+`[A-Z0-9]`+strings.Repeat(`\w`, 9-before))
	}
	return strings.Join(forms, "|")
}

// anyMask has one group for each of masks.
var anyMask = func() *regexp.Regexp {
	var groups []string
	for _, m := range masks {
		groups = append(groups, "("+m.shown+")")
	}
	return regexp.MustCompile(strings.Join(groups, "|"))
}()

// patternOf matches a shown line as whole words, in a text whose words are parted by single spaces.
func patternOf(line string) *regexp.Regexp {
	line = oneLine(line)
	pattern, done := "", 0
	for _, at := range anyMask.FindAllStringSubmatchIndex(line, -1) {
		group := slices.IndexFunc(at[2:], func(i int) bool { return i >= 0 }) / 2
		pattern += regexp.QuoteMeta(line[done:at[0]]) + masks[group].printed
		done = at[1]
	}
	return regexp.MustCompile(`(?:^| )(` + pattern + regexp.QuoteMeta(line[done:]) + `)(?: |$)`)
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// countShown returns how many of the lines an output has, from the first and in their order. It may have
// other text between them. Spaces and line breaks do not count, and neither does a line of three dots.
func countShown(shown []string, out string) int {
	rest := oneLine(out)
	for i, line := range shown {
		if line == "..." {
			continue
		}
		at := patternOf(line).FindStringSubmatchIndex(rest)
		if at == nil {
			return i
		}
		rest = rest[at[3]:]
	}
	return len(shown)
}

func TestShownLinesAreCompared(t *testing.T) {
	const out = "Store with books (3mJr7AoUXx)? [yes]: \r\n  80a63ba6  12 B in /tmp/1/home/kit\nIt waits 14 days, and\ncan be stopped.\n"
	for shown, want := range map[string]int{
		"Store with books (pqTKoq6vBs)? [yes]:|...|5024d286 2.89 MiB in /home/anna/kit": 3,
		"It waits 14|days, and can be stopped.":                                         2,
		"Store with cafe (pqTKoq6vBs)? [yes]:":                                          0,
		"Store with books (everything)? [yes]:":                                         0,
		"5024d286 2.89 MiB in /home/anna/key":                                           0,
		"It waits 30 days, and":                                                         0,
		"It waits 1":                                                                    0,
		"can be stopped.|It waits":                                                      1,
	} {
		if got := countShown(strings.Split(shown, "|"), out); got != want {
			t.Errorf("%d lines of %q are found, not %d", got, shown, want)
		}
	}
}
