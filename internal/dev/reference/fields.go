package reference

import (
	"cmp"
	"go/ast"
	"go/types"
	"slices"
	"strings"
)

// field is one key of a JSON object.
type field struct {
	name, comment string
	optional      bool
	form
	depth int // of embedding; as in encoding/json, a field hides deeper ones of its name
}

// form is what a Go type looks like in JSON.
type form struct {
	kind   string
	step   string  // leads from the value to its objects: [] for an array, .* for a map
	fields []field // of these objects
}

// maxNesting stops at a type that contains itself.
const maxNesting = 16

// formOf follows the rules of encoding/json. A type that it cannot describe is an error.
func (s *source) formOf(in *decl, e ast.Expr, nesting int) form {
	if nesting > maxNesting {
		s.failf("%s.%s is nested too deeply", in.dir, in.name)
		return form{}
	}
	switch e := pointee(e).(type) {
	case *ast.StructType:
		return form{kind: "object", fields: s.fieldsOf(in, e, nesting+1)}
	case *ast.ArrayType:
		if e.Len == nil && types.ExprString(e.Elt) == "byte" {
			return form{kind: "base64"}
		}
		inner := s.formOf(in, e.Elt, nesting)
		return form{"array of " + inner.kind, "[]" + inner.step, inner.fields}
	case *ast.MapType:
		inner := s.formOf(in, e.Value, nesting)
		return form{"map of " + inner.kind, ".*" + inner.step, inner.fields}
	default:
		return s.namedForm(in, e, nesting)
	}
}

func (s *source) namedForm(in *decl, e ast.Expr, nesting int) form {
	name := types.ExprString(e)
	switch d := s.resolve(in, e); {
	case d == nil:
	case d.methods["MarshalText"] != nil:
		return form{kind: "string"}
	case d.methods["MarshalJSON"] == nil || types.ExprString(d.expr) == "time.Time":
		return s.formOf(d, d.expr, nesting)
	}
	switch strings.TrimRight(name, "123468") {
	case "string":
		return form{kind: "string"}
	case "bool":
		return form{kind: "boolean"}
	case "int", "uint", "byte", "time.Duration", "fs.FileMode", "os.FileMode":
		return form{kind: "integer"}
	case "float":
		return form{kind: "number"}
	case "any":
		return form{kind: "any"}
	case "time.Time":
		return form{kind: "time"}
	}
	s.failf("%s.%s has a field of type %s, whose JSON form is not known", in.dir, in.name, name)
	return form{}
}

// fieldsOf returns the keys of a struct in their order, with those of embedded structs.
func (s *source) fieldsOf(in *decl, of *ast.StructType, nesting int) []field {
	var all []field
	for _, f := range of.Fields.List {
		all = append(all, s.keysOf(in, f, nesting)...)
	}
	return slices.DeleteFunc(slices.Clone(all), func(f field) bool {
		return slices.ContainsFunc(all, func(other field) bool { return other.name == f.name && other.depth < f.depth })
	})
}

// keysOf returns the keys that one line of a struct declares.
func (s *source) keysOf(in *decl, f *ast.Field, nesting int) (keys []field) {
	tag := tagOf(f, "json")
	name, options, _ := strings.Cut(tag, ",")
	pointer, names := pointee(f.Type) != f.Type, f.Names
	switch {
	case tag == "-":
		return nil
	case len(names) == 0 && name != "":
		names = []*ast.Ident{ast.NewIdent("Embedded")}
	case len(names) == 0:
		for _, inner := range s.formOf(in, f.Type, nesting).fields {
			inner.depth, inner.optional = inner.depth+1, inner.optional || pointer
			keys = append(keys, inner)
		}
	}
	// cli.Time is tagged omitzero only for the times that JSON has no form for.
	d := s.resolve(in, f.Type)
	optional := strings.Contains(options, "omit") && (d == nil || d.name != "Time" || d.methods["IsZero"] == nil)
	for _, n := range names {
		if n.IsExported() {
			keys = append(keys, field{
				name: cmp.Or(name, n.Name), comment: cmp.Or(textOf(f.Comment), textOf(f.Doc)), optional: optional, form: s.formOf(in, f.Type, nesting),
			})
		}
	}
	return keys
}
