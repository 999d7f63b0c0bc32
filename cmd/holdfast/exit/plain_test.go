//go:build slow

package exit_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/exit"
	"holdfast/health/healthtest"
	"holdfast/internal/plain"
)

// Alarms and the errors of everyday commands need none of the terms that package plain knows.
func TestAlarmsAndHintsArePlain(t *testing.T) {
	check := func(where, text string) {
		if term := plain.Find(text); term != "" {
			t.Errorf("%s says %q: %s", where, term, text)
		}
	}
	for _, flaw := range healthtest.Flaws() {
		for _, c := range flaw.Facts().Concerns() {
			check("concern "+string(c.Kind), c.String())
		}
	}
	for _, c := range exit.Causes() {
		check("the hint of "+c.Err.Error(), c.Hint.String())
		if !slices.ContainsFunc(technicalErrors(), func(text string) bool { return strings.Contains(c.Err.Error(), text) }) {
			check("an error", c.Err.Error())
		}
	}
	letters, err := os.ReadFile("../../../node/mailer/languages/en.toml")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(letters)) {
		_, text, _ := strings.Cut(line, " = ")
		check("a letter to guardians", strings.ReplaceAll(text, `"`, " "))
	}
	// No example reaches every branch, so all texts are read from the files that word concerns, news and hints.
	for _, glob := range []string{
		"health/*.go", "health/newstext/*.go", "health/lossalarm/*.go", "vault/follow/due.go",
		"vault/buckets/bucketview/gateway.go", "gateway/faults.go", "gateway/lost.go", "gateway/upkeep.go",
		"node/alerts*.go", "ledger/unapproved.go", "vault/news/*.go", "cmd/holdfast/exit/*causes.go",
		"app/diagnosis/ways.go", "app/diagnosis/errors.go", "app/jobrun/alarms.go", "cmd/holdfast/jobcmd/run_notify.go",
	} {
		eachText(t, glob, nil, check)
	}
	for _, everyday := range []string{
		"access", "backupcmd", "cli", "deleting", "guardiancmd", "guarding", "inspectcmd", "jobcmd", "recovercmd",
		"releasecmd", "restoring", "setupcmd", "statuscmd", "watchcmd",
	} {
		eachText(t, "cmd/holdfast/"+everyday+"/*.go", []string{"WithHint", "WithRemedy", "Usagef", "BadValuef"}, check)
	}
	eachText(t, "app/setup/*.go", []string{"refuse"}, check)
}

// technicalErrors are parts of the errors that only a node's commands, a change of the rules or an export end with.
func technicalErrors() []string {
	return []string{"the roster cannot", "volume", "no space left for", "new vote key", "not a member of the vault", "countersigned", "not a code"}
}

// eachText visits the sentences in some files of the module; with calls, only those in the arguments of these functions.
func eachText(t *testing.T, glob string, calls []string, visit func(where, text string)) {
	files, err := filepath.Glob(filepath.Join("..", "..", "..", filepath.FromSlash(glob)))
	if err != nil || len(files) == 0 {
		t.Fatalf("no file matches %s: %v", glob, err)
	}
	set := token.NewFileSet()
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") || filepath.Base(name) == "holders.go" { // the details of each holder
			continue
		}
		file, err := parser.ParseFile(set, name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.PreorderStack(file, nil, func(n ast.Node, stack []ast.Node) bool {
			if v, ok := n.(*ast.ValueSpec); ok && strings.HasPrefix(v.Names[0].Name, "limit") { // the names of limits in JSON
				return false
			}
			lit, ok := n.(*ast.BasicLit)
			if ok && lit.Kind == token.STRING && (calls == nil || inCall(stack, calls...)) {
				if text, _ := strconv.Unquote(lit.Value); strings.Contains(text, " ") || inCall(stack, "Plural") {
					visit(set.Position(lit.Pos()).String(), text)
				}
			}
			return true
		})
	}
}

func inCall(stack []ast.Node, names ...string) bool {
	return slices.ContainsFunc(stack, func(n ast.Node) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok {
			return false
		}
		if f, isLocal := call.Fun.(*ast.Ident); isLocal {
			return slices.Contains(names, f.Name)
		}
		f, ok := call.Fun.(*ast.SelectorExpr)
		return ok && slices.Contains(names, f.Sel.Name)
	})
}
