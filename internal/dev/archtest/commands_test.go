package archtest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// A command that runs another gets its function from root.
func TestCommandsDoNotImportEachOther(t *testing.T) {
	isCommand := func(pkg string) bool { return strings.HasPrefix(pkg, module+"/cmd/") && strings.HasSuffix(pkg, "cmd") }
	eachSystem(t, func(t *testing.T, goos string) {
		for pkg, imports := range graph(t, goos) {
			for _, other := range imports {
				if isCommand(pkg) && isCommand(other) {
					t.Errorf("%s imports %s; share the code below both, or let root pass the function", pkg, other)
				}
			}
		}
	})
}

// A command without help is never typed, and only carries a name or some flags.
func TestNoCommandStandsInForAnother(t *testing.T) {
	for name, source := range programSources(t) {
		if !strings.Contains(source, "cobra.Command") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			if isStandIn(node) {
				t.Errorf("%s makes a command without Short; pass plain facts, or a set of flags", name)
			}
		}
	}
}

func isStandIn(node ast.Node) bool {
	isCommand := func(e ast.Expr) bool { return e != nil && types.ExprString(e) == "cobra.Command" }
	switch n := node.(type) {
	case *ast.CallExpr:
		return types.ExprString(n.Fun) == "new" && isCommand(n.Args[0])
	case *ast.CompositeLit:
		return isCommand(n.Type) && !slices.ContainsFunc(n.Elts, func(e ast.Expr) bool {
			field, isKeyed := e.(*ast.KeyValueExpr)
			return isKeyed && types.ExprString(field.Key) == "Short"
		})
	}
	return false
}

func TestOnlyRootExecutesACommandLine(t *testing.T) {
	var found []string
	for name, text := range readFiles(t, ".go") {
		if !strings.HasSuffix(name, "_test.go") && strings.Contains(text, ".SetArgs(") {
			found = append(found, name)
		}
	}
	if !slices.Equal(found, []string{"cmd/holdfast/root/root.go"}) {
		t.Errorf("%q call SetArgs, and only root may; call the other command's function instead", found)
	}
}
