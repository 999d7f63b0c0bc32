//go:build slow

package cli_test

import (
	"bytes"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
)

// Numbers, widths and quotes are those of fmt; text inside whatever is printed is visible.
func TestWritef(t *testing.T) {
	type word string
	for _, c := range []struct {
		format string
		arg    any
		want   string
	}{
		{"%s", "a\x1bb", `a\x1bb`},
		{"%-6s|", "ab", "ab    |"},
		{"%v", errors.New("c\nd"), `c\nd`},
		{"%s", word("e\u202ef"), `e\u202ef`},
		{"%v", []string{"g\r", "h"}, `[g\r h]`},
		{"%v", struct{ Name string }{"i\x00"}, `{i\x00}`},
		{"%5d", 7, "    7"},
		{"%v", 2 * time.Second, "2s"},
		{"%x", [2]byte{1, 255}, "01ff"},
		{"%t", true, "true"},
		{"%v", nil, "<nil>"},
		{"%s", cli.FileName("a file\xff\n"), "a file\xff\n"}, // into a pipe as it is called
	} {
		var b bytes.Buffer
		cli.Writef(&b, c.format, c.arg)
		if b.String() != c.want {
			t.Errorf("%s of %q: %q, not %q", c.format, c.arg, b.String(), c.want)
		}
	}
}

// printers are the files that write to the two streams without writef, and why they may.
var printers = map[string]string{
	"app.go":              "hands the streams on",
	"root.go":             "hands the streams on",
	"message.go":          "JSON, which visible.JSON escapes",
	"output.go":           "the one place",
	"progress.go":         "escape codes and figures of its own",
	"backup.go":           "standard error of the command that the user gave",
	"dump.go":             "content of files, not to a terminal",
	"put.go":              "content of objects, not to a terminal",
	"export.go":           "blocks and files of IPFS, not to a terminal",
	"receipt.go":          "a file, not to a terminal",
	"node_move.go":        "the stream to the old machine, not to a terminal",
	"node_move_target.go": "prompts and errors of the user's own ssh",
	"node_savekeys.go":    "a file of keys, not to a terminal",
	"node_run.go":         "the log, which visible.NewLog makes",
	"store_run.go":        "the log, which visible.NewLog makes",
	"shell.go":            "output of the command that the user gave",
	"vault_quiz.go":       "prompts with nothing but a number",
	"drill_waiting.go":    "output of this program as a child, which is visible already",
}

// A new way to a terminal past writef fails here.
func TestAllOutputIsMadeVisible(t *testing.T) {
	files, err := filepath.Glob("../*/*.go")
	if err != nil || len(files) == 0 {
		t.Fatal(err)
	}
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") || printers[filepath.Base(name)] != "" || strings.HasSuffix(filepath.Dir(name), "test") {
			continue
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		handed := make(map[ast.Expr]bool) // to what may have a stream
		ast.Inspect(parsed, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.CallExpr:
				callee := called(n)
				if slices.Contains([]string{"fmt.Print", "fmt.Println", "fmt.Printf", "print", "println"}, callee) {
					t.Errorf("%s calls %s", name, callee)
				}
				if slices.Contains([]string{"Terminal", "cli.Terminal", "Writef", "cli.Writef", "ShowGuardians", "guarding.ShowGuardians", "showAlone"}, callee) {
					for _, arg := range n.Args {
						handed[arg] = true
					}
				}
			case *ast.SelectorExpr:
				if isStream(n) && !handed[n] {
					t.Errorf("%s uses %s: use a.Printf, a.Say, a.Warn or Writef", name, types.ExprString(n))
				}
			}
			return true
		})
	}
}

func called(call *ast.CallExpr) string {
	switch f := call.Fun.(type) {
	case *ast.Ident:
		return f.Name
	case *ast.SelectorExpr:
		if x, ok := f.X.(*ast.Ident); ok {
			return x.Name + "." + f.Sel.Name
		}
		return f.Sel.Name
	}
	return ""
}

// isStream finds a.out and a.err, methods of theirs, and the same streams by other names.
func isStream(s *ast.SelectorExpr) bool {
	if slices.Contains([]string{"OutOrStdout", "OutOrStderr", "ErrOrStderr"}, s.Sel.Name) {
		return true
	}
	if inner, ok := s.X.(*ast.SelectorExpr); ok && isStream(inner) {
		return true
	}
	x, ok := s.X.(*ast.Ident)
	return ok && (x.Name == "a" && (s.Sel.Name == "Out" || s.Sel.Name == "Err") || x.Name == "os" && strings.HasPrefix(s.Sel.Name, "Std"))
}
