package reference

import (
	"cmp"
	"errors"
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
- An object that occurs in several places is described once, under [Shared objects](#shared-objects). A row ` + "`…`" + ` stands for all of its fields, except those that the same table has too.
- [States and verdicts](states.md) explains the words that a field of a state or a kind can hold.

This page is generated from the message structs: ` + "`HOLDFAST_WRITE_DOCS=1 go test ./internal/dev/reference`" + `.
`

// untyped is the heading of documents that are no message.
const untyped = "Without a type"

// message is one form in which a type of message is printed.
type message struct {
	heading string // its types, joined by commas
	says    string // which commands print it
	form
}

// messages returns the messages of app/messages and the packages below cmd/holdfast, in the order of the page.
// They are the types that have a MessageType method, or whose comment begins "NAME is printed by".
func (s *source) messages() []message {
	dirs, _ := fs.Glob(s.tree, "cmd/holdfast/*") // fails only for a bad pattern
	var typed, others []message
	for _, dir := range append([]string{"app/messages"}, dirs...) {
		all := s.packageIn(dir).types
		for _, name := range slices.Sorted(maps.Keys(all)) {
			d := all[name]
			if d.methods["MessageType"] == nil && !strings.HasPrefix(d.doc, name+" is printed by ") {
				continue
			}
			m := message{cmp.Or(s.messageType(d), untyped), s.printedBy(d), s.formOf(d, d.expr, 0)}
			if m.heading == untyped {
				others = append(others, m)
			} else {
				typed = append(typed, m)
			}
		}
	}
	slices.SortStableFunc(typed, func(a, b message) int { return cmp.Compare(a.heading, b.heading) })
	return append(typed, others...)
}

// Messages returns json.md. It fails if a field has no meaning.
func Messages(tree fs.FS) (string, error) {
	s := newSource(tree)
	messages := s.messages()
	tables := newTables(messages)
	var page strings.Builder
	page.WriteString(introduction)
	for i, m := range messages {
		if i == 0 || m.heading != messages[i-1].heading {
			page.WriteString("\n## " + m.heading + "\n")
		}
		page.WriteString("\n" + m.says + "\n" + tables.ofMessage(m))
	}
	page.WriteString(tables.ofSharedObjects())
	return page.String(), errors.Join(s.err, tables.unexplainedError())
}

// MessageFields returns the paths of all fields, such as a[].b, by the type of their message.
func MessageFields(tree fs.FS) (map[string][]string, error) {
	s := newSource(tree)
	byType := map[string][]string{}
	for _, m := range s.messages() {
		for messageType := range strings.SplitSeq(m.heading, ", ") {
			byType[messageType] = append(byType[messageType], paths("", m.fields)...)
		}
	}
	return byType, s.err
}

func paths(prefix string, fields []field) (all []string) {
	for _, f := range flattened(fields, func(field) bool { return false }) {
		all = append(all, prefix+f.name)
		all = append(all, paths(prefix+f.name+f.step+".", f.fields)...)
	}
	return all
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

// printedBy returns the comment of a message, without the name of its Go type.
func (s *source) printedBy(d *decl) string {
	says, ok := strings.CutPrefix(d.doc, d.name+" is ")
	if !ok {
		s.failf("%s.%s needs a comment that begins %q", d.dir, d.name, d.name+" is printed by")
		return ""
	}
	return strings.ToUpper(says[:1]) + says[1:]
}
