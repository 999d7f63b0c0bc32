package reference

import (
	"cmp"
	"go/ast"
	"go/types"
	"slices"
	"strings"
)

// field is one key of a JSON object, or a struct that is embedded in it.
type field struct {
	name, comment string
	declared      string // the file and the line
	optional      bool
	form
}

func (f field) isEmbedded() bool { return f.name == "" }

// form is what a Go type looks like in JSON.
type form struct {
	kind   string
	step   string  // leads from the value to its objects: [] for an array, .* for a map
	fields []field // of these objects
	named  *decl   // the type of these objects, or nil if it has no name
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
		object := form{kind: "object", fields: s.fieldsOf(in, e, nesting+1)}
		if in.expr == e {
			object.named = in
		}
		return object
	case *ast.ArrayType:
		if e.Len == nil && types.ExprString(e.Elt) == "byte" {
			return form{kind: "base64"}
		}
		inner := s.formOf(in, e.Elt, nesting)
		return form{"array of " + inner.kind, "[]" + inner.step, inner.fields, inner.named}
	case *ast.MapType:
		inner := s.formOf(in, e.Value, nesting)
		return form{"map of " + inner.kind, ".*" + inner.step, inner.fields, inner.named}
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
	case d.methods["MarshalJSON"] == nil, hasJSONTags(d), types.ExprString(d.expr) == "time.Time":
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

// hasJSONTags reports whether a type is a struct with such tags. Its own MarshalJSON then only adjusts their values.
func hasJSONTags(d *decl) bool {
	of, isStruct := d.expr.(*ast.StructType)
	return isStruct && slices.ContainsFunc(of.Fields.List, func(f *ast.Field) bool { return tagOf(f, "json") != "" })
}

// fieldsOf returns the keys and the embedded structs of a struct, in their order.
func (s *source) fieldsOf(in *decl, of *ast.StructType, nesting int) (all []field) {
	for _, f := range of.Fields.List {
		all = append(all, s.keysOf(in, f, nesting)...)
	}
	return all
}

// keysOf returns what one line of a struct declares.
func (s *source) keysOf(in *decl, f *ast.Field, nesting int) (keys []field) {
	tag := tagOf(f, "json")
	name, options, _ := strings.Cut(tag, ",")
	names := f.Names
	switch {
	case tag == "-":
		return nil
	case len(names) == 0 && name != "":
		names = []*ast.Ident{ast.NewIdent("Embedded")}
	case len(names) == 0:
		return []field{{optional: pointee(f.Type) != f.Type, form: s.formOf(in, f.Type, nesting)}}
	}
	optional := strings.Contains(options, "omit") && !isLenientTime(s.resolve(in, f.Type))
	for _, n := range names {
		if n.IsExported() {
			keys = append(keys, field{
				name:     cmp.Or(name, n.Name),
				comment:  cmp.Or(textOf(f.Comment), textOf(f.Doc)),
				declared: s.files.Position(f.Pos()).String(),
				optional: optional,
				form:     s.formOf(in, f.Type, nesting),
			})
		}
	}
	return keys
}

// isLenientTime reports whether a type is cli.Time, which is tagged omitzero only for the times that JSON has no form for.
func isLenientTime(d *decl) bool {
	return d != nil && d.name == "Time" && d.methods["IsZero"] != nil
}

// flattened replaces each embedded struct by its keys, unless keep reports true for it.
// As in encoding/json, a key hides those of its name in the embedded structs.
func flattened(fields []field, keep func(field) bool) (flat []field) {
	for _, f := range fields {
		if !f.isEmbedded() || keep(f) {
			flat = append(flat, f)
			continue
		}
		for _, inner := range flattened(f.fields, keep) {
			isHidden := slices.ContainsFunc(fields, func(outer field) bool { return outer.name == inner.name })
			if inner.isEmbedded() || !isHidden {
				inner.optional = inner.optional || f.optional
				flat = append(flat, inner)
			}
		}
	}
	return flat
}
