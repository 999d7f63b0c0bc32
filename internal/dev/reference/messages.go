package reference

import (
	"cmp"
	"go/ast"
	"go/token"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"
)

const introduction = `# JSON output

With ` + "`--json`" + ` a command prints one JSON object a line. Each begins with ` + "`message_type`" + `, which is a heading below, and ` + "`v`" + `,
which is 1. Lines only ever gain fields, so ignore unknown fields and types. The order of the other keys may change.
Results go to standard output; ` + "`warning` and `exit_error`" + ` go to standard error. See also the [exit codes](exit-codes.md).

- A field marked *optional* is left out where it does not apply. An empty array may be ` + "`null`" + `.
- A time is a string in the form of RFC 3339. It is left out if its year is not between 0 and 9999, as a foreign clock may claim.
- ` + "`a[].b` is the field `b` of each object in the array `a`, and `a.*.b`" + ` of each object in the map ` + "`a`" + `.

This page is generated from the message structs: ` + "`HOLDFAST_WRITE_DOCS=1 go test ./internal/dev/reference`" + `.
`

// untyped is the heading of documents that are no message.
const untyped = "Without a type"

// Messages returns json.md for app/messages and the packages below cmd/holdfast. It lists each type that has
// a MessageType method, or whose comment begins "NAME is printed by".
func Messages(tree fs.FS) (string, error) {
	s := newSource(tree)
	dirs, _ := fs.Glob(tree, "cmd/holdfast/*") // fails only for a bad pattern
	sections := map[string]string{}
	for _, dir := range append([]string{"app/messages"}, dirs...) {
		all := s.packageIn(dir).types
		for _, name := range slices.Sorted(maps.Keys(all)) {
			d := all[name]
			if d.methods["MessageType"] != nil || strings.HasPrefix(d.doc, name+" is printed by ") {
				sections[cmp.Or(s.messageType(d), untyped)] += s.describe(d)
			}
		}
	}
	page := introduction
	for _, heading := range slices.Sorted(maps.Keys(sections)) {
		if heading != untyped {
			page += "\n## " + heading + "\n" + sections[heading]
		}
	}
	if text := sections[untyped]; text != "" {
		page += "\n## " + untyped + "\n" + text
	}
	return page, s.err
}

var quotedType = regexp.MustCompile(`"([a-z_]+)"`)

// messageType returns the strings in the MessageType method of a type or of the message that it embeds.
// If the method has none, the type's comment must quote them.
func (s *source) messageType(d *decl) string {
	var found []string
	if method := d.methods["MessageType"]; method != nil {
		for n := range ast.Preorder(method.Body) {
			if l, ok := n.(*ast.BasicLit); ok && l.Kind == token.STRING {
				found = append(found, strings.Trim(l.Value, `"`))
			}
		}
		if len(found) == 0 {
			for _, m := range quotedType.FindAllStringSubmatch(d.doc, -1) {
				found = append(found, m[1])
			}
		}
		if len(found) == 0 {
			s.failf("%s.%s: MessageType returns no string literal, and the comment quotes no type", d.dir, d.name)
		}
	} else if of, ok := d.expr.(*ast.StructType); ok {
		for _, f := range of.Fields.List {
			if inner := s.resolve(d, pointee(f.Type)); inner != nil && len(f.Names) == 0 {
				found = append(found, s.messageType(inner))
			}
		}
	}
	return strings.Join(slices.DeleteFunc(found, func(t string) bool { return t == "" }), ", ")
}

// describe returns the comment of a message, and the table of its fields.
func (s *source) describe(d *decl) string {
	says, ok := strings.CutPrefix(d.doc, d.name+" is ")
	if !ok {
		s.failf("%s.%s needs a comment that begins %q", d.dir, d.name, d.name+" is printed by")
		return ""
	}
	text := "\n" + strings.ToUpper(says[:1]) + says[1:] + "\n"
	if f := s.formOf(d, d.expr, 0); len(f.fields) > 0 {
		text += "\n" + Head("field", "type", "meaning") + rows("", f.fields)
	}
	return text
}

func rows(prefix string, fields []field) (text string) {
	for _, f := range fields {
		kind := f.kind
		if f.optional {
			kind += ", optional"
		}
		text += Row(code(prefix+f.name), kind, f.comment)
		text += rows(prefix+f.name+f.step+".", f.fields)
	}
	return text
}
