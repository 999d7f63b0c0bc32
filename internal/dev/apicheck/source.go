package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path"
	"path/filepath"
	"strings"

	"golang.org/x/tools/go/packages"
)

// dependencies are the standard library and the modules that today's code uses. Each package is read
// once, when it is first imported, and shared by all trees.
type dependencies struct {
	module string
	fset   *token.FileSet
	byPath map[string]*packages.Package
}

func loadDependencies(dir string) (*dependencies, error) {
	loaded, err := packages.Load(&packages.Config{
		Mode: packages.NeedName | packages.NeedFiles | packages.NeedImports | packages.NeedDeps | packages.NeedModule,
		Dir:  dir,
		Env:  append(os.Environ(), "CGO_ENABLED=0"),
	}, "std", "./...")
	if err != nil {
		return nil, err
	}
	d := &dependencies{fset: token.NewFileSet(), byPath: map[string]*packages.Package{}}
	for p := range packages.Postorder(loaded) {
		if d.byPath[p.PkgPath] = p; p.Module != nil && p.Module.Main {
			d.module = p.Module.Path
		}
	}
	return d, nil
}

type importer func(path string) (*types.Package, error)

// Import implements types.Importer.
func (f importer) Import(path string) (*types.Package, error) { return f(path) }

func (d *dependencies) types(p *packages.Package) (*types.Package, error) {
	switch {
	case p == nil:
		return nil, errors.New("not a dependency")
	case p.PkgPath == "unsafe":
		return types.Unsafe, nil
	case p.Types != nil:
		return p.Types, nil
	}
	var err error
	p.Types, err = d.declarations(p.PkgPath, p.GoFiles, func(path string) (*types.Package, error) { return d.types(p.Imports[path]) })
	return p.Types, err
}

// declarations type-checks files without the bodies of their functions. It returns a package in any case.
func (d *dependencies) declarations(path string, names []string, imports importer) (*types.Package, error) {
	var files []*ast.File
	var found []error
	for _, name := range names {
		file, err := parser.ParseFile(d.fset, name, nil, parser.SkipObjectResolution)
		if found = append(found, err); err == nil {
			files = append(files, file)
		}
	}
	config := types.Config{Importer: imports, IgnoreFuncBodies: true, Error: func(err error) { found = append(found, err) }}
	p, _ := config.Check(path, d.fset, files, nil) // Error has seen it
	return p, errors.Join(found...)
}

// tree is one version of the module.
type tree struct {
	*dependencies
	dir      string
	public   []string // the paths of the promised packages
	packages map[string]*types.Package
	errors   []error
}

// read type-checks those of the promised packages that the module in dir has.
func (d *dependencies) read(dir string, promised []string) (*tree, error) {
	if _, err := os.Stat(dir); err != nil {
		return nil, err
	}
	t := &tree{dependencies: d, dir: dir, packages: map[string]*types.Package{}}
	for _, name := range promised {
		if p, err := t.load(path.Join(d.module, name)); err == nil {
			t.public = append(t.public, p.Path())
		}
	}
	return t, nil
}

func (t *tree) load(path string) (*types.Package, error) {
	below, own := strings.CutPrefix(path+"/", t.module+"/")
	if !own {
		return t.types(t.byPath[path])
	}
	if p := t.packages[path]; p != nil {
		return p, nil
	}
	system := build.Default
	system.CgoEnabled = false
	folder, err := system.ImportDir(filepath.Join(t.dir, below), 0)
	if err != nil {
		return nil, err
	}
	if len(folder.GoFiles) == 0 {
		return nil, fmt.Errorf("%s has only tests", path)
	}
	var names []string
	for _, name := range folder.GoFiles {
		names = append(names, filepath.Join(folder.Dir, name))
	}
	t.packages[path], err = t.declarations(path, names, t.load)
	t.errors = append(t.errors, err)
	return t.packages[path], nil
}

// named returns the type that a name stands for, behind all aliases; nil if it is no defined type.
func (t *tree) named(path, name string) *types.TypeName {
	p := t.packages[path]
	if p == nil {
		return nil
	}
	obj, ok := p.Scope().Lookup(name).(*types.TypeName)
	if !ok {
		return nil
	}
	if n, ok := types.Unalias(obj.Type()).(*types.Named); ok {
		return n.Obj()
	}
	return nil
}
