package weakened

import (
	"cmp"
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The flags of TestEachRuleIsNeeded: go test ./internal/dev/weakened -rule 'quorum|veto' -v
var (
	all  = flag.Bool("all", false, "leave out each rule of rules.txt in turn: about half an hour of CPU")
	some = flag.String("rule", "", "leave out the rules of rules.txt that match this expression")
)

// weakenThemselves are tests that leave out rules on their own, and look whether that is found.
var weakenThemselves = []named{
	{"ledger/schedule", "TestWeakRulesAreFound"},
	{"ledger/custody", "TestWeakRulesOfCustodyAreFound"},
	{"ledger/member", "TestExclusionIsNeeded"},
}

// What rules.txt says can be done, and every claim of the threat model has a rule there,
// or a reason why not.
func TestRulesAreThere(t *testing.T) {
	rules, exceptions := readRules(t)
	shown := map[named]bool{}
	for _, test := range weakenThemselves {
		shown[test] = true
	}
	for i, w := range rules {
		if slices.ContainsFunc(rules[:i], func(other weakening) bool { return other.rule == w.rule }) {
			t.Errorf("%s: stands there twice", w.rule)
		}
		if _, err := w.weakened(); err != nil {
			t.Errorf("%s: %v", w.rule, err)
		}
		if len(w.fails) == 0 {
			t.Errorf("%s: names no test", w.rule)
		}
		for _, test := range w.fails {
			shown[test] = true
		}
	}
	for test := range shown {
		if !declared(t, test) {
			t.Errorf("%s has no %s", test.folder, test.test)
		}
	}
	rows := slices.DeleteFunc(readIndex(t), func(e entry) bool { return e.fact })
	for _, r := range rows {
		covered, excused := false, false
		for _, test := range r.tests {
			covered = covered || shown[test]
		}
		for _, e := range exceptions {
			excused = excused || strings.Contains(r.text, e.row)
		}
		if covered == excused {
			t.Errorf("a rule is left out for this claim: %v; it has a reason why not: %v\n%s", covered, excused, r.text)
		}
	}
	for _, e := range exceptions {
		if e.why == "" || !slices.ContainsFunc(rows, func(r entry) bool { return strings.Contains(r.text, e.row) }) {
			t.Errorf("no such claim, or no reason: %s", e.row)
		}
	}
}

func declared(t *testing.T, test named) bool {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(root, test.folder, "*_test.go"))
	if err != nil {
		t.Fatal(err)
	}
	return slices.ContainsFunc(files, func(name string) bool {
		text, err := os.ReadFile(name)
		return err == nil && strings.Contains(string(text), "\nfunc "+test.test+"(t *testing.T)")
	})
}

// Without a rule, the attempt passes that the threat model says must fail: the test that
// shows it fails. A program that cannot be built shows nothing.
func TestEachRuleIsNeeded(t *testing.T) {
	if !*all && *some == "" {
		t.Skip("takes long: go test ./internal/dev/weakened -all -timeout 2h, or -rule REGEXP")
	}
	chosen, err := regexp.Compile(*some)
	if err != nil {
		t.Fatal(err)
	}
	rules, _ := readRules(t)
	rules = slices.DeleteFunc(rules, func(w weakening) bool { return !chosen.MatchString(w.rule) })
	if len(rules) == 0 {
		t.Fatalf("no rule matches %s", *some)
	}
	builds := buildsFor(t, rules)
	for _, w := range rules {
		t.Run(w.rule, func(t *testing.T) {
			t.Parallel()
			for _, test := range w.fails {
				if !builds[w.rule].fails(t, w.rule, test) {
					t.Errorf("%s %s does not fail", test.folder, test.test)
				}
			}
		})
	}
}

// buildsFor returns, for each rule, a build that can leave it out. Most rules share one.
func buildsFor(t *testing.T, rules []weakening) map[string]*build {
	t.Helper()
	builds, switched := map[string]*build{}, newSwitchable(root)
	for _, w := range rules {
		files, err := w.weakened()
		if err != nil {
			t.Fatal(err)
		}
		added, err := switched.add(w.rule, files)
		if err != nil {
			t.Fatal(err)
		}
		if !added {
			t.Logf("a build of its own: %s", w.rule)
			builds[w.rule] = newBuild(t, root, files)
		}
	}
	shared := newBuild(t, root, switched.texts())
	for _, w := range rules {
		builds[w.rule] = cmp.Or(builds[w.rule], shared)
	}
	return builds
}
