package reference

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// tables writes the tables of json.md. An object of a type that is used in several places gets a table of its own.
type tables struct {
	uses        map[*decl]int
	shared      map[*decl][]field
	unexplained map[string]bool // the fields without a meaning, each with its file and line
}

func newTables(messages []message) *tables {
	t := &tables{uses: map[*decl]int{}, shared: map[*decl][]field{}, unexplained: map[string]bool{}}
	for _, m := range messages {
		t.count(m.form)
	}
	return t
}

// count notes a use of a form. The forms within a named type count only at its first use.
func (t *tables) count(f form) {
	if f.named != nil && len(f.fields) > 0 {
		t.uses[f.named]++
		if t.uses[f.named] > 1 {
			t.shared[f.named] = f.fields
			return
		}
	}
	for _, inner := range f.fields {
		t.count(inner.form)
	}
}

func (t *tables) isShared(f field) bool { return t.shared[f.named] != nil }

func (t *tables) ofMessage(m message) string { return t.table([]field{{form: m.form}}) }

func (t *tables) ofSharedObjects() string {
	if len(t.shared) == 0 {
		return ""
	}
	byTitle := func(a, b *decl) int { return cmp.Compare(t.title(a), t.title(b)) }
	var text strings.Builder
	text.WriteString("\n## Shared objects\n")
	for _, d := range slices.SortedFunc(maps.Keys(t.shared), byTitle) {
		text.WriteString("\n### " + t.title(d) + "\n" + t.table(t.shared[d]))
	}
	return text.String()
}

func (t *tables) table(fields []field) string {
	rows := t.rows("", fields)
	if rows == "" {
		return ""
	}
	return "\n" + Head("field", "type", "meaning") + rows
}

func (t *tables) rows(prefix string, fields []field) string {
	var text strings.Builder
	for _, f := range flattened(fields, t.isShared) {
		text.WriteString(Row(code(prefix+cmp.Or(f.name, "…")), t.kind(f), t.meaning(f)))
		if !t.isShared(f) {
			text.WriteString(t.rows(prefix+f.name+f.step+".", f.fields))
		}
	}
	return text.String()
}

func (t *tables) kind(f field) string {
	kind := f.kind
	if t.isShared(f) {
		title := t.title(f.named)
		kind = strings.TrimSuffix(kind, "object") + "[" + title + "](#" + strings.ReplaceAll(title, " ", "-") + ")"
	}
	if f.optional {
		kind += ", optional"
	}
	return kind
}

func (t *tables) meaning(f field) string {
	if f.isEmbedded() {
		return "all of its fields"
	}
	meaning := cmp.Or(f.comment, usualMeanings[f.name+" "+f.kind])
	if meaning == "" {
		t.unexplained[f.declared+": "+f.name+" "+f.kind] = true
	}
	return meaning
}

func (t *tables) unexplainedError() error {
	if len(t.unexplained) == 0 {
		return nil
	}
	fields := slices.Sorted(maps.Keys(t.unexplained))
	return fmt.Errorf("these JSON fields need a comment that says what they mean:\n%s", strings.Join(fields, "\n"))
}

// title names a shared object after its Go type, and after its package too if another has that name.
func (t *tables) title(d *decl) string {
	name := inWords(d.name)
	for other := range t.shared {
		if other != d && inWords(other.name) == name {
			return strings.TrimSuffix(path.Base(d.dir), "cmd") + " " + name + " object"
		}
	}
	return name + " object"
}

var (
	wordBoundary = regexp.MustCompile(`([a-z0-9])([A-Z])`)
	goSuffix     = regexp.MustCompile(`\B(JSON|Message|Object)$`)
)

// inWords turns a name such as nodeStateJSON into "node state".
func inWords(name string) string {
	return strings.ToLower(wordBoundary.ReplaceAllString(goSuffix.ReplaceAllString(name, ""), "$1 $2"))
}
