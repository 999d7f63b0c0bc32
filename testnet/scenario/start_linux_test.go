//go:build slow

package scenario

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/dev/effort"
	"holdfast/testnet/street"
)

// This file compares four start pages with what the program does in the story of startstory_linux_test.go.

// onlyParsed are the commands of the pages that the story does not run, with the reason.
var onlyParsed = map[string]string{
	"holdfast ui":                                   "it opens a browser; its pages have their own tests",
	"holdfast vault move":                           "it ends the story's vault; the script move runs it",
	"holdfast node move --to HOST":                  "the story has no ssh; TestServersPage types it",
	"holdfast vault change --replace-guardian Anna": "it needs a cooling-off; the script guardian_replace runs it",

	"holdfast recover --phrase-file kit.txt --target restored --store /mnt/a --store /mnt/b":                 "the script worst_day_disks types it",
	"holdfast recover --phrase-file kit.txt --target restored --offsite s3:https://s3.example.com/shop-copy": "the script worst_day_copy types it",
	"holdfast setup --resume reviewed.toml --take-over":                                                      "the scripts worst_day_* type it",
	"holdfast setup --phrase-file kit.txt":                                                                   "the story's machines have other paths; the scripts worst_day_* run it as recover prints it",
}

// TestStartPages fails if a page has a command that the story does not run, or shows output that does not appear.
//
// On a starved machine the program rightly prints other things, such as an operator that is left out. So the
// story is told again on new machines if it breaks off or a line is missing. A wrong page is wrong each time.
// It is not parallel, for the reason that TestFiveShops gives.
func TestStartPages(t *testing.T) {
	effort.Slow(t)
	newStreet(t) // skips where no story can be told
	pages := map[string]page{}
	for _, name := range []string{"operator.md", "merchant.md", "guardian.md", "worst-day.md"} {
		pages[name] = readPage(t, name)
	}
	var runs []transcript
	faults := []string{"the story was not told"}
	for round := range 3 {
		s, complete := &telling{pages: pages}, false
		t.Run(fmt.Sprint(round+1), func(t *testing.T) {
			s.t, s.street = t, newStreet(t)
			s.tell()
			complete = true
			runs = append(runs, s.runs...)
			if faults = faultsOf(pages, runs); len(faults) > 0 {
				t.Skipf("this round differs from the pages: %q", faults[0]) // a skip shows in the report of a passing run
			}
		})
		switch {
		case s.setback != "":
			faults = []string{s.setback}
		case !complete && !t.Failed():
			continue // -run has left this round out
		}
		if len(faults) == 0 || t.Failed() {
			return
		}
		t.Logf("round %d:\n%s", round+1, strings.Join(faults, "\n"))
	}
	t.Errorf("the pages and the program differ; docs/contributing/checklists.md says what to do:\n%s", strings.Join(faults, "\n"))
}

// transcript is a command as a page or the story spells it, and what it has shown.
type transcript struct {
	prompt
	out string
}

func faultsOf(pages map[string]page, runs []transcript) (faults []string) {
	for _, name := range slices.Sorted(maps.Keys(pages)) {
		for _, p := range pages[name].prompts {
			same := slices.DeleteFunc(slices.Clone(runs), func(r transcript) bool { return !slices.Equal(r.args, p.args) })
			if len(same) == 0 {
				faults = append(faults, fmt.Sprintf("%s: the story does not run %v", name, p))
			} else if lack := lacking(p.shown, same); lack != "" {
				faults = append(faults, name+": "+lack)
			}
		}
		for _, p := range pages[name].mentions {
			if !slices.ContainsFunc(runs, p.isRunBy) {
				faults = append(faults, fmt.Sprintf("%s: the story runs nothing like %v", name, p))
			}
		}
		for _, excerpt := range pages[name].excerpts {
			if lack := lacking(excerpt, runs); lack != "" {
				faults = append(faults, name+": "+lack)
			}
		}
	}
	return faults
}

// lacking describes the run that comes closest, unless one has all the lines.
func lacking(shown []string, runs []transcript) string {
	best := slices.MaxFunc(runs, func(a, b transcript) int { return countShown(shown, a.out) - countShown(shown, b.out) })
	if n := countShown(shown, best.out); n < len(shown) {
		return fmt.Sprintf("the line %q does not appear, or not in this order; the closest is %v:\n%s", shown[n], best.prompt, best.out)
	}
	return ""
}

var verbOrFlag = regexp.MustCompile(`^(?:[a-z][a-z0-9]*|-.+)$`)

// isRunBy compares the verbs and flags of a command in a sentence, and none of its values.
func (p prompt) isRunBy(r transcript) bool {
	for i, arg := range p.args {
		isValue := i > 0 && strings.HasPrefix(p.args[i-1], "-") && !strings.HasPrefix(arg, "-") || !verbOrFlag.MatchString(arg)
		if !isValue && !slices.Contains(r.args, arg) {
			return false
		}
	}
	return r.is(p.args[0])
}

// telling is one run of the story. Its methods are called from the test's goroutine.
type telling struct {
	t       *testing.T
	street  *street.Street
	pages   map[string]page
	runs    []transcript
	setback string // why it has broken off
}

// breakOff ends this telling, which is no failure yet.
func (s *telling) breakOff(format string, args ...any) {
	s.setback = fmt.Sprintf(format, args...)
	s.t.Skipf("this round broke off: %q", s.setback)
}

// find returns the shortest command in a code block that has all of a step's words, and the arguments to type for it.
// A word =VALUE replaces the argument after the word before it. Without such a command, the step itself is typed.
func (s *telling) find(step string) (p prompt, args []string) {
	words := splitArgs(step)
	for _, name := range slices.Sorted(maps.Keys(s.pages)) {
		for _, other := range s.pages[name].prompts {
			if filled, ok := other.filled(words); ok && (args == nil || len(filled) < len(args)) {
				p, args = other, filled
			}
		}
	}
	if args == nil {
		args = splitArgs(strings.ReplaceAll(step, " =", " "))
		p.args = args
	}
	return p, args
}

func (p prompt) filled(words []string) (args []string, ok bool) {
	args, unused, at := slices.Clone(p.args), slices.Clone(p.args), 0
	for _, word := range words {
		if value, isValue := strings.CutPrefix(word, "="); isValue && at+1 < len(args) {
			args[at+1] = value
		} else if at = slices.Index(unused, word); at >= 0 {
			unused[at] = ""
		} else {
			return nil, false
		}
	}
	return args, p.is(words[0])
}

// typed is a command of the story that may still run.
type typed struct {
	*sitting
	prompt prompt
}

// begin starts the pages' command for a step; see find.
func (s *telling) begin(m *till, step string) typed {
	p, args := s.find(step)
	for i := range args {
		if args[i] == p.args[i] { // what the story supplies is right already
			args[i] = m.own(args[i])
		}
	}
	return typed{m.sit(args...), p}
}

// end waits for a command, and returns what it has shown.
func (s *telling) end(c typed, code int) string {
	if <-c.ended; c.last.code != code {
		s.breakOff("want exit %d: %v", code, c.last)
	}
	s.runs = append(s.runs, transcript{c.prompt, c.screen()})
	return c.screen()
}

// enter runs the pages' command for a step.
func (s *telling) enter(m *till, step string) string { return s.end(s.begin(m, step), 0) }

// aside runs a command as it stands here, whatever the pages have.
func (s *telling) aside(m *till, code int, line string) string {
	args := splitArgs(line)
	return s.end(typed{m.sit(args...), prompt{args: args}}, code)
}

// enterUntil repeats a step until its output matches a pattern.
func (s *telling) enterUntil(m *till, step, pattern string) {
	for p := newPatience(); ; pause(s.t.Context()) {
		out := s.enter(m, step)
		if regexp.MustCompile(pattern).MatchString(oneLine(out)) {
			return
		}
		if !p.lasts() {
			s.breakOff("%s does not say %q:\n%s", step, pattern, out)
		}
	}
}

// await waits until a command shows a pattern, and returns the first group.
func (s *telling) await(c typed, pattern string) string {
	re := regexp.MustCompile(pattern)
	for p := newPatience(); p.lasts() && !c.isOver() && !re.MatchString(c.screen()); {
		bg.Sleep(s.t.Context(), 20*time.Millisecond)
	}
	return s.pick(c.screen(), pattern)
}

// pick returns the first group of a pattern in an output.
func (s *telling) pick(out, pattern string) string {
	found := regexp.MustCompile(pattern).FindStringSubmatch(out)
	if found == nil {
		s.breakOff("nothing matches %s in:\n%s", pattern, out)
	}
	return found[1]
}

// parseTheRest has the program read the verbs and flags of the commands that are not run.
func (s *telling) parseTheRest(m *till) {
	for line := range onlyParsed {
		p := prompt{args: splitArgs(line)[1:]}
		verbs, _, _ := strings.Cut(line, " -")
		if a := m.run(append(p.args, "--help")...); a.code != 0 || !strings.Contains(a.text(), "Usage: "+verbs+" ") {
			s.t.Errorf("not a command: %v", a)
		}
		s.runs = append(s.runs, transcript{prompt: p})
	}
}

func TestFaultsOfPagesAreFound(t *testing.T) {
	command := func(line string, shown ...string) []prompt { return []prompt{{args: splitArgs(line), shown: shown}} }
	runs := []transcript{{command("guardian mail --code 1")[0], "noted\n"}, {command("status")[0], "safe\n"}}
	for _, c := range []struct {
		page   page
		faults int
	}{
		{page{prompts: command("status # now", "safe"), mentions: command("guardian mail --code CODE"), excerpts: [][]string{{"noted"}}}, 0},
		{page{prompts: command("status --verbose")}, 1},
		{page{prompts: command("status", "noted")}, 1},
		{page{mentions: command("guardian veto")}, 1},
		{page{mentions: command("guardian mail --again")}, 1},
		{page{excerpts: [][]string{{"safe", "noted"}}}, 1},
	} {
		if got := faultsOf(map[string]page{"page.md": c.page}, runs); len(got) != c.faults {
			t.Errorf("%v has the faults %q, want %d", c.page, got, c.faults)
		}
	}
}
