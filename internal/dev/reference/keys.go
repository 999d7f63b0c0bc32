package reference

import (
	"cmp"
	"go/ast"
	"go/types"
	"io/fs"
	"strings"
)

// keyTypes names the Go types of configuration keys as local-files.md does.
func keyTypes() map[string]string {
	return map[string]string{
		"string": "text", "VolumeState": "text", "[]string": "list", "bool": "boolean", "*bool": "boolean", "int": "number",
		"int64": "size", "nodeconfig.Size": "size", "Rate": "rate", "Duration": "duration", "Hour": "time of day", "time.Time": "date",
	}
}

// Keys returns the table of the keys that a struct with toml tags decodes. A field's comment gives the meaning,
// and may end with a sentence that begins "Default: ".
func Keys(tree fs.FS, dir, name string) (string, error) {
	s := newSource(tree)
	d := s.packageIn(dir).types[name]
	if d == nil {
		s.failf("%s has no type %s", dir, name)
		return "", s.err
	}
	rows := s.keyRows(d, d.expr, "")
	return Head("Key", "Type", "Meaning", "Default") + rows, s.err
}

// keyRows includes the keys of arrays of tables. A plain table has one row, and its keys are listed apart.
func (s *source) keyRows(in *decl, e ast.Expr, prefix string) (rows string) {
	if d := s.resolve(in, e); d != nil {
		in, e = d, d.expr
	}
	of, ok := e.(*ast.StructType)
	if !ok {
		s.failf("%s: the type of the key %s is not known", in.dir, strings.TrimSuffix(prefix, "."))
		return ""
	}
	for _, f := range of.Fields.List {
		name, _, _ := strings.Cut(tagOf(f, "toml"), ",")
		key, comment := prefix+name, cmp.Or(textOf(f.Comment), textOf(f.Doc))
		if name == "" || comment == "" {
			s.failf("%s.%s: the field %v needs a toml tag and a comment", in.dir, in.name, f.Names)
		}
		meaning, preset, _ := strings.Cut(s.markdown(in.dir, comment), " Default: ")
		array, many := f.Type.(*ast.ArrayType)
		switch kind := keyTypes()[types.ExprString(f.Type)]; {
		case kind != "":
			rows += Row(code(key), kind, meaning, strings.TrimSuffix(preset, "."))
		case many:
			rows += Row(code("[["+key+"]]"), "tables", meaning, "") + s.keyRows(in, array.Elt, key+".")
		default:
			s.keyRows(in, f.Type, key+".") // fails unless it is a table
			rows += Row(code("["+key+"]"), "table", meaning, "")
		}
	}
	return rows
}

// JobKeys returns the table of a job's keys in holdfast.toml, from the rows of the function keys in vault/jobs
// and the comments above them.
func JobKeys(tree fs.FS) (string, error) {
	const dir = "vault/jobs"
	s := newSource(tree)
	list := s.packageIn(dir).functions["keys"]
	if list == nil {
		s.failf("%s has no function keys", dir)
		return "", s.err
	}
	kinds := map[string]string{"": "text or number", "list": "list", "words": "list", "boolean": "boolean"}
	text, comments := Head("Key", "Type", "Meaning", "Default", "Also at the top"), ast.NewCommentMap(s.files, list.decl, list.file.Comments)
	for n := range ast.Preorder(list.decl) {
		row, ok := n.(*ast.CompositeLit)
		if !ok || row.Type != nil {
			continue
		}
		k := literalFields(row)
		if len(comments[row]) == 0 || kinds[k["form"]] == "" {
			s.failf("%s: the key %s needs a comment and a known form", dir, k["name"])
			continue
		}
		meaning, preset, _ := strings.Cut(s.markdown(dir, textOf(comments[row][0])), " Default: ")
		if preset = strings.TrimSuffix(preset, "."); k["preset"] != "" {
			preset = code(k["preset"])
		}
		text += Row(code(k["name"]), kinds[k["form"]], meaning, preset, strings.Replace(k["shared"], "true", "yes", 1))
	}
	return text, s.err
}

// literalFields returns the values of a struct's literal as they are written, without quotes.
func literalFields(literal *ast.CompositeLit) map[string]string {
	fields := map[string]string{}
	for _, e := range literal.Elts {
		if pair, ok := e.(*ast.KeyValueExpr); ok {
			fields[types.ExprString(pair.Key)] = strings.Trim(types.ExprString(pair.Value), `"`)
		}
	}
	return fields
}
