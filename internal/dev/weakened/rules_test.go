package weakened

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const root = "../../.."

// weakening is a change of the program that leaves out a rule.
type weakening struct {
	rule  string
	edits []edit
	fails []named // must fail then
}

type edit struct{ file, from, to string }

// named is a test: the folder of its package, and its name.
type named struct{ folder, test string }

// exception is a claim of the threat model for which there is no weakening.
type exception struct{ row, why string }

// readRules reads rules.txt, which describes its own form.
func readRules(t *testing.T) ([]weakening, []exception) {
	t.Helper()
	text, err := os.ReadFile("rules.txt")
	if err != nil {
		t.Fatal(err)
	}
	rules, exceptions, err := parseRules(string(text))
	if err != nil {
		t.Fatal(err)
	}
	return rules, exceptions
}

func parseRules(text string) (rules []weakening, exceptions []exception, err error) {
	previous := ""
	for i, line := range strings.Split(text, "\n") {
		key, value, _ := strings.Cut(line, " ")
		if key == "" || strings.HasPrefix(key, "#") {
			previous = ""
			continue
		}
		ok := false
		switch key {
		case "rule":
			rules, ok = append(rules, weakening{rule: value}), previous == ""
		case "row":
			exceptions, ok = append(exceptions, exception{row: value}), previous == ""
		case "why":
			if ok = previous == "row"; ok {
				exceptions[len(exceptions)-1].why = value
			}
		default:
			if ok = len(rules) > 0; ok {
				ok = rules[len(rules)-1].add(previous, key, value)
			}
		}
		if !ok {
			return nil, nil, fmt.Errorf("rules.txt:%d: %q does not belong here", i+1, key)
		}
		previous = key
	}
	return rules, exceptions, nil
}

// add takes one line of an entry, and reports whether it may follow the previous one.
func (w *weakening) add(previous, key, value string) bool {
	if key == "in" {
		w.edits = append(w.edits, edit{file: value})
		return previous == "rule" || previous == "+"
	}
	if key == "fails" {
		folder, tests, _ := strings.Cut(value, " ")
		for _, test := range strings.Fields(tests) {
			w.fails = append(w.fails, named{folder, test})
		}
		return previous == "+" || previous == "fails"
	}
	if len(w.edits) == 0 {
		return false
	}
	e := &w.edits[len(w.edits)-1]
	switch previous + key {
	case "in-":
		e.from = value
	case "+-": // another place in the same file
		w.edits = append(w.edits, edit{file: e.file, from: value})
	case "--":
		e.from += "\n" + value
	case "-+":
		e.to = value
	case "++":
		e.to += "\n" + value
	default:
		return false
	}
	return true
}

// weakened returns the files that a weakening changes, by their names in the module.
func (w weakening) weakened() (map[string]string, error) {
	files := map[string]string{}
	for _, e := range w.edits {
		text, ok := files[e.file]
		if !ok {
			read, err := os.ReadFile(filepath.Join(root, e.file))
			if err != nil {
				return nil, err
			}
			text = string(read)
		}
		if n := strings.Count(text, e.from); n != 1 || e.from == e.to {
			return nil, fmt.Errorf("%s has %d times, and must have once, what rules.txt replaces by something else; say there how the rule is left out:\n%s", e.file, n, e.from)
		}
		files[e.file] = strings.Replace(text, e.from, e.to, 1)
	}
	return files, nil
}

func TestParseRules(t *testing.T) {
	rules, exceptions, err := parseRules("# a\n\nrule one two\nin a.go\n- x y\n- \tz\n+ \n- v\n+ w\nin b.go\n- q\n+ r\nfails a TestA TestB\nfails b TestC\n\nrow r s\nwhy w\n")
	if err != nil {
		t.Fatal(err)
	}
	want := weakening{"one two", []edit{{"a.go", "x y\n\tz", ""}, {"a.go", "v", "w"}, {"b.go", "q", "r"}}, []named{{"a", "TestA"}, {"a", "TestB"}, {"b", "TestC"}}}
	if len(rules) != 1 || fmt.Sprintf("%q", rules[0]) != fmt.Sprintf("%q", want) {
		t.Errorf("%q; want %q", rules, want)
	}
	if len(exceptions) != 1 || exceptions[0] != (exception{"r s", "w"}) {
		t.Errorf("%q", exceptions)
	}
	for _, wrong := range []string{"in a.go", "why w", "rule a\n- x", "rule a\nin b\n+ x", "rule a\nin b\n- x\nfails c TestD", "rule a\nrule b", "what a"} {
		if _, _, err := parseRules(wrong); err == nil {
			t.Errorf("%q is taken", wrong)
		}
	}
}
