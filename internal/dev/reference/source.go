package reference

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"reflect"
	"strings"
)

const module = "holdfast"

// source is the declarations of a module. It parses a package when it is first needed.
type source struct {
	tree     fs.FS
	files    *token.FileSet
	packages map[string]*pkg // by folder
	err      error           // the first one
}

func newSource(tree fs.FS) *source {
	return &source{tree: tree, files: token.NewFileSet(), packages: map[string]*pkg{}}
}

// pkg is the declarations of a package, by name.
type pkg struct {
	types     map[string]*decl
	constants map[string]ast.Expr
	functions map[string]*function
}

type function struct {
	decl *ast.FuncDecl
	file *ast.File
}

// decl is a named type.
type decl struct {
	name, dir, doc string
	expr           ast.Expr
	isAlias        bool
	file           *ast.File
	methods        map[string]*ast.FuncDecl
}

func (s *source) failf(format string, args ...any) {
	if s.err == nil {
		s.err = fmt.Errorf(format, args...)
	}
}

// packageIn returns the declarations of a package, without those of its tests.
func (s *source) packageIn(dir string) *pkg {
	if all, ok := s.packages[dir]; ok {
		return all
	}
	all := &pkg{types: map[string]*decl{}, constants: map[string]ast.Expr{}, functions: map[string]*function{}}
	s.packages[dir] = all
	names, _ := fs.Glob(s.tree, dir+"/*.go") // fails only for a bad pattern
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		text, err := fs.ReadFile(s.tree, name)
		var file *ast.File
		if err == nil {
			file, err = parser.ParseFile(s.files, name, text, parser.ParseComments|parser.SkipObjectResolution)
		}
		if err != nil {
			s.failf("parse %s: %w", name, err)
			continue
		}
		all.add(dir, file)
	}
	return all
}

func (p *pkg) add(dir string, file *ast.File) {
	named := func(name string) *decl {
		if p.types[name] == nil {
			p.types[name] = &decl{name: name, dir: dir, methods: map[string]*ast.FuncDecl{}}
		}
		return p.types[name]
	}
	for _, top := range file.Decls {
		switch top := top.(type) {
		case *ast.FuncDecl:
			if top.Recv == nil {
				p.functions[top.Name.Name] = &function{top, file}
			} else if receiver, ok := pointee(top.Recv.List[0].Type).(*ast.Ident); ok {
				named(receiver.Name).methods[top.Name.Name] = top
			}
		case *ast.GenDecl:
			for _, spec := range top.Specs {
				if v, ok := spec.(*ast.ValueSpec); ok && top.Tok == token.CONST {
					for i, value := range v.Values {
						p.constants[v.Names[i].Name] = value
					}
				}
				if t, ok := spec.(*ast.TypeSpec); ok {
					d := named(t.Name.Name)
					d.isAlias = t.Assign.IsValid()
					if d.expr, d.file, d.doc = t.Type, file, textOf(t.Doc); !top.Lparen.IsValid() {
						d.doc = textOf(top.Doc)
					}
				}
			}
		}
	}
}

// resolve returns the module's type that an expression within a declaration names, or nil.
func (s *source) resolve(in *decl, e ast.Expr) *decl {
	d := s.declared(in, e)
	if d != nil && d.isAlias {
		return cmp.Or(s.resolve(d, d.expr), d)
	}
	return d
}

// declared is resolve without following an alias.
func (s *source) declared(in *decl, e ast.Expr) *decl {
	switch e := e.(type) {
	case *ast.Ident:
		return s.packageIn(in.dir).types[e.Name]
	case *ast.SelectorExpr:
		for _, imported := range in.file.Imports {
			dir, own := strings.CutPrefix(strings.Trim(imported.Path.Value, `"`), module+"/")
			name := path.Base(dir)
			if imported.Name != nil {
				name = imported.Name.Name
			}
			if own && name == fmt.Sprint(e.X) {
				return s.packageIn(dir).types[e.Sel.Name]
			}
		}
	}
	return nil
}

func pointee(e ast.Expr) ast.Expr {
	if star, ok := e.(*ast.StarExpr); ok {
		return star.X
	}
	return e
}

// textOf returns a comment as one line.
func textOf(c *ast.CommentGroup) string { return strings.Join(strings.Fields(c.Text()), " ") }

// tagOf returns one key of a field's tag.
func tagOf(f *ast.Field, key string) string {
	if f.Tag == nil {
		return ""
	}
	return reflect.StructTag(strings.Trim(f.Tag.Value, "`")).Get(key)
}
