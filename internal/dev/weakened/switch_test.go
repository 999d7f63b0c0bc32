package weakened

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"strings"
)

// switchVariable is the environment variable that names the rule which a switchable program leaves out.
const switchVariable = "HOLDFAST_WITHOUT_RULE"

// switchable is a version of the module that has many weakenings, and chooses one when it starts. So they share one
// build. Each weakened function is added as a copy, and the original calls that copy if its rule is chosen.
type switchable struct {
	module string
	files  map[string]*source // by their names in the module
	rules  int
}

func newSwitchable(module string) *switchable {
	return &switchable{module: module, files: map[string]*source{}}
}

// add adds the files that lack a rule. It reports false, and adds nothing, if they differ from the originals
// outside the bodies of functions.
func (s *switchable) add(rule string, weakened map[string]string) (bool, error) {
	changed := map[*source]*source{}
	for name, text := range weakened {
		original, err := s.original(name)
		if err != nil {
			return false, err
		}
		if changed[original], err = parseSource(name, text); err != nil {
			return false, err
		}
		if changed[original].outline() != original.outline() {
			return false, nil
		}
	}
	s.rules++
	for original, weak := range changed {
		for i, f := range weak.functions {
			if weak.textOf(f.Body) != original.textOf(original.functions[i].Body) {
				declaration, call := weak.copyOf(f, fmt.Sprintf("weakened%d_%d_%s", s.rules, i, f.Name))
				original.switches[i] += fmt.Sprintf(" if ruleLeftOut == %q { %s };", rule, call)
				original.appendix += "\n" + declaration + "\n"
			}
		}
	}
	return true, nil
}

func (s *switchable) original(name string) (*source, error) {
	if known := s.files[name]; known != nil {
		return known, nil
	}
	text, err := os.ReadFile(filepath.Join(s.module, name))
	if err != nil {
		return nil, err
	}
	parsed, err := parseSource(name, string(text))
	if err != nil {
		return nil, err
	}
	s.files[name] = parsed
	return parsed, nil
}

// texts returns the files that are replaced or new.
func (s *switchable) texts() map[string]string {
	const chooser = "package %s\n\nimport \"os\"\n\nvar ruleLeftOut = os.Getenv(%q)\n"
	texts := map[string]string{}
	for name, f := range s.files {
		if f.appendix != "" {
			texts[name] = f.withBodies(func(i int, body string) string { return "{" + f.switches[i] + body[1:] }) + f.appendix
			texts[path.Join(path.Dir(name), "ruleleftout.go")] = fmt.Sprintf(chooser, f.syntax.Name, switchVariable)
		}
	}
	return texts
}

// source is a Go file, with the code that is to be added to it.
type source struct {
	text      string
	syntax    *ast.File
	functions []*ast.FuncDecl // those that have a body
	switches  []string        // for each function, the statements that come first
	appendix  string
}

func parseSource(name, text string) (*source, error) {
	syntax, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	s := &source{text: text, syntax: syntax}
	for _, d := range syntax.Decls {
		if f, ok := d.(*ast.FuncDecl); ok && f.Body != nil {
			s.functions = append(s.functions, f)
		}
	}
	s.switches = make([]string, len(s.functions))
	return s, nil
}

func (s *source) between(from, to token.Pos) string {
	return s.text[from-s.syntax.FileStart : to-s.syntax.FileStart]
}

func (s *source) textOf(n ast.Node) string { return s.between(n.Pos(), n.End()) }

// withBodies returns the text in which the body of each function is replaced.
func (s *source) withBodies(replace func(function int, body string) string) string {
	var text strings.Builder
	at := s.syntax.FileStart
	for i, f := range s.functions {
		text.WriteString(s.between(at, f.Body.Pos()) + replace(i, s.textOf(f.Body)))
		at = f.Body.End()
	}
	return text.String() + s.between(at, s.syntax.FileEnd)
}

func (s *source) outline() string { return s.withBodies(func(int, string) string { return "" }) }

// copyOf returns f under another name, and the statements with which f hands a call over to that copy.
func (s *source) copyOf(f *ast.FuncDecl, name string) (declaration, call string) {
	declaration, call = name, name
	if receiver, value := s.namedFields(f.Recv); receiver != "" {
		declaration, call = "("+receiver+") "+name, value+"."+name
	}
	if parameters, arguments := s.namedFields(f.Type.TypeParams); parameters != "" {
		declaration, call = declaration+"["+parameters+"]", call+"["+arguments+"]"
	}
	parameters, arguments := s.namedFields(f.Type.Params)
	declaration = "func " + declaration + "(" + parameters + ")" + s.between(f.Type.Params.End(), f.End())
	call += "(" + arguments + ")"
	if f.Type.Results == nil {
		return declaration, call + "; return"
	}
	return declaration, "return " + call
}

// namedFields returns the fields that a body can use, as they are declared and as they are passed on.
func (s *source) namedFields(fields *ast.FieldList) (parameters, arguments string) {
	if fields == nil {
		return "", ""
	}
	var declared, passed []string
	for _, field := range fields.List {
		spread := ""
		if _, variadic := field.Type.(*ast.Ellipsis); variadic {
			spread = "..."
		}
		for _, name := range field.Names {
			if name.Name != "_" {
				declared = append(declared, name.Name+" "+s.textOf(field.Type))
				passed = append(passed, name.Name+spread)
			}
		}
	}
	return strings.Join(declared, ", "), strings.Join(passed, ", ")
}
