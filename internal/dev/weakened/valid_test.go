package weakened

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/types"
	"path"
	"path/filepath"
	"slices"
	"testing"

	"golang.org/x/tools/go/packages"

	"holdfast/internal/dev/effort"
)

// A weakening that is not valid Go shows nothing, and TestEachRuleIsNeeded runs too rarely to say so.
func TestWeakeningsAreValid(t *testing.T) {
	effort.Slow(t)
	rules, _ := readRules(t)
	m := loadModule(t)
	for _, w := range rules {
		files, err := w.weakened()
		if err == nil {
			err = m.check(files)
		}
		if err != nil {
			t.Errorf("%s: %v", w.rule, err)
		}
	}
	if m.check(map[string]string{"internal/dev/effort/effort.go": "package effort\nvar _ = missing"}) == nil {
		t.Error("an undefined name is accepted")
	}
}

// module holds the program's packages and their imports, by import path.
type module map[string]*packages.Package

func loadModule(t *testing.T) module {
	t.Helper()
	loaded, err := packages.Load(&packages.Config{
		Mode: packages.NeedName | packages.NeedImports | packages.NeedTypes | packages.NeedSyntax,
		Dir:  root,
	}, "./...")
	if err != nil {
		t.Fatal(err)
	}
	m := module{}
	for p := range packages.Postorder(loaded) {
		m[p.ID] = p
	}
	return m
}

// check checks the types of each package in which files are replaced.
func (m module) check(files map[string]string) error {
	syntax := map[*packages.Package][]*ast.File{}
	for name, text := range files {
		p := m[path.Join("holdfast", path.Dir(name))]
		if syntax[p] == nil {
			syntax[p] = slices.Clone(p.Syntax)
		}
		i := slices.IndexFunc(p.Syntax, func(f *ast.File) bool {
			return filepath.Base(p.Fset.File(f.Pos()).Name()) == path.Base(name)
		})
		if i < 0 {
			continue // for another system
		}
		var err error
		if syntax[p][i], err = parser.ParseFile(p.Fset, name, text, parser.SkipObjectResolution); err != nil {
			return err
		}
	}
	for p, parsed := range syntax {
		config := types.Config{Importer: m}
		if _, err := config.Check(p.PkgPath, p.Fset, parsed, nil); err != nil {
			return err
		}
	}
	return nil
}

// Import implements types.Importer.
func (m module) Import(name string) (*types.Package, error) {
	if p := m[name]; p != nil {
		return p.Types, nil
	}
	return nil, fmt.Errorf("the program does not import %s", name)
}
