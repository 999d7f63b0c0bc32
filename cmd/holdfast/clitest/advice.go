package clitest

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/concern"
	"holdfast/internal/remedy"
)

// Advice is something wrong that a command has reported, with its remedies in the printed order. Their commands have
// the flags that the printed ones have.
type Advice struct {
	Kind    concern.Kind // empty for a failure, and for a verdict that is no concern
	Key     string
	Subject string
	Urgent  bool
	Plan    remedy.Plan
}

func (a Advice) String() string { return a.Subject + "; next: " + a.Plan.String() }

// Reported is the advice of a command that has ended. What the command has not reported is zero.
type Reported struct {
	Verdict, Failure Advice
	Concerns         []Advice
}

// ReportedBy reads the outcome of a command.
func ReportedBy(a *cli.App) (r Reported) {
	of := func(c concern.Concern) Advice {
		return Advice{c.Kind, c.Key, c.Subject, c.Kind != "" && c.NeedsPerson(), c.Plan().Ordered().Each(a.Hints.Complete)}
	}
	r.Verdict = of(a.Outcome.Verdict)
	for _, c := range a.Outcome.Concerns {
		r.Concerns = append(r.Concerns, of(c))
	}
	if err := a.Outcome.Failure; err != nil {
		r.Failure = Advice{Subject: exit.Explain(err).Message, Urgent: true, Plan: exit.PlanOf(err).Ordered().Each(a.Hints.Complete)}
	}
	return r
}

// KnowsEveryRemedy fails a test unless a judge's table has exactly the kinds of remedies that the program declares.
func KnowsEveryRemedy(t *testing.T, known []remedy.Kind) {
	t.Helper()
	declared := declaredRemedies(t)
	for kind, file := range declared {
		if !slices.Contains(known, kind) {
			t.Errorf("%s declares the remedy %q, and the judge does not know it", file, kind)
		}
	}
	for _, kind := range known {
		if declared[kind] == "" {
			t.Errorf("the judge knows the remedy %q, which the program does not declare", kind)
		}
	}
}

// declaredRemedies returns a file for each constant of remedy.Kind and of status.StepKind.
func declaredRemedies(t *testing.T) map[remedy.Kind]string {
	t.Helper()
	const module = "../../.." // from a package of a command, or a story
	constants := map[string]*regexp.Regexp{
		"":                regexp.MustCompile(`remedy\.Kind(?: += |\()"(\w+)"`),
		"internal/remedy": regexp.MustCompile(` Kind += "(\w+)"`),
		"vault/status":    regexp.MustCompile(` StepKind += "(\w+)"`),
	}
	all, sources := map[remedy.Kind]string{}, os.DirFS(module)
	err := fs.WalkDir(sources, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
			return err
		}
		source, err := fs.ReadFile(sources, name)
		for dir, constant := range constants {
			if dir == "" || dir == path.Dir(name) {
				for _, m := range constant.FindAllSubmatch(source, -1) {
					all[remedy.Kind(m[1])] = name
				}
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}
