package tomlfile

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"
)

// ErrNoPlace says that a key cannot be changed in a text without changing something else.
var ErrNoPlace = errors.New("the key cannot be changed in this file; edit the file by hand")

// Value is what Set can write.
type Value interface {
	string | int64 | bool | []string
}

// Set returns a text in which a key has a value. Its last name may be written with underscores for dashes. All other
// keys and all comments stay as they are written, and so do the values that a list keeps. The lines end with \n.
func Set[V Value](text string, path []string, value V) (string, error) {
	written, err := toml.Marshal(map[string]V{"v": value})
	if err != nil {
		return "", err
	}
	return edit(text, path, strings.TrimSpace(strings.TrimPrefix(string(written), "v =")), func(l *layout, at []string, raw string) string {
		table, i := l.find(at)
		switch list, isList := any(value).([]string); {
		case i < 0:
			return l.insert(at, raw)
		case isList && table.items[i].list != nil:
			return l.setList(at, list)
		}
		old := table.items[i].value
		return l.text[:old.start] + raw + l.commentsIn(old) + l.text[old.end:]
	})
}

// Remove returns a text without a key, which need not exist. The rest stays as for Set.
func Remove(text string, path []string) (string, error) {
	return edit(text, path, "", func(l *layout, at []string, _ string) string {
		if table, i := l.find(at); i >= 0 {
			return l.without(table, i)
		}
		return l.text
	})
}

// edit makes a change, and verifies by decoding that the key has the raw value and that nothing else differs.
func edit(text string, path []string, raw string, change func(l *layout, at []string, raw string) string) (string, error) {
	want, err := leaves(text)
	if err != nil {
		return "", err
	}
	l := layoutOf(withPlainSyntax(text))
	other := append(slices.Clone(path[:len(path)-1]), strings.ReplaceAll(path[len(path)-1], "-", "_"))
	if _, i := l.find(other); i >= 0 {
		path = other
	}
	if delete(want, toml.Key(path).String()); raw != "" {
		value, err := leaves("v = " + raw)
		if err != nil {
			return "", fmt.Errorf("%s: the value cannot be written in TOML", toml.Key(path))
		}
		want[toml.Key(path).String()] = value["v"]
	}
	changed := change(l, path, raw)
	got, err := leaves(changed)
	if err != nil || !reflect.DeepEqual(got, want) || !slices.Equal(l.commentTexts(), layoutOf(changed).commentTexts()) {
		return "", fmt.Errorf("%s: %w", toml.Key(path), ErrNoPlace)
	}
	return changed, nil
}

// leaves returns each value of a text that is not a table, by its whole key.
func leaves(text string) (map[string]any, error) {
	var top map[string]any
	_, err := Decode(text, &top)
	all := map[string]any{}
	var walk func(toml.Key, map[string]any)
	walk = func(path toml.Key, table map[string]any) {
		for name, value := range table {
			key := append(slices.Clone(path), name)
			if inner, ok := value.(map[string]any); ok {
				walk(key, inner)
			} else {
				all[key.String()] = value
			}
		}
	}
	walk(nil, top)
	return all, err
}

func (l *layout) commentTexts() (all []string) {
	for _, c := range l.comments {
		all = append(all, l.text[c.start:c.end])
	}
	return all
}

// commentsIn returns the comments within a part that is replaced, each with its line end.
func (l *layout) commentsIn(part span) (lines string) {
	for _, c := range l.comments {
		if part.start <= c.start && c.end <= part.end {
			lines += " " + l.text[c.start:c.end] + "\n"
		}
	}
	return lines
}

// find returns the table that has a key, and the key's place in it; -1 if there is none.
func (l *layout) find(path []string) (*group, int) {
	for _, table := range l.tables {
		if i := slices.IndexFunc(table.items, func(it item) bool { return slices.Equal(it.path, path) }); i >= 0 {
			return table, i
		}
	}
	return nil, -1
}

func begins(path, with []string) bool {
	return len(with) < len(path) && slices.Equal(path[:len(with)], with)
}

// insert adds a key to the innermost table on its path. If no table begins that path, it gets a new one at the end.
func (l *layout) insert(path []string, raw string) string {
	table, last := l.tables[0], len(path)-1
	for _, t := range l.tables {
		if begins(path, t.path) && len(t.path) > len(table.path) {
			table = t
		}
	}
	if last > 0 && table.path == nil && !slices.ContainsFunc(table.items, func(it item) bool { return begins(it.path, path[:last]) }) {
		head := strings.TrimLeft(strings.TrimRight(l.text, "\n")+"\n\n", "\n")
		return fmt.Sprintf("%s[%s]\n%s = %s\n", head, toml.Key(path[:last]), toml.Key(path[last:]), raw)
	}
	return l.with(table, toml.Key(path[len(table.path):]).String()+" = "+raw)
}

// with adds an item at the end of a group: on a line of its own if the last one has that.
func (l *layout) with(g *group, added string) string {
	text, end, indent, ownLine := l.text, g.open, "", !g.bracket
	if len(g.items) == 0 && g.bracket {
		rest := strings.TrimLeft(text[end:], " ")
		pad := text[end:min(end+1, len(text)-len(rest))]
		return text[:end] + pad + added + pad + rest
	}
	if len(g.items) == 0 && g.path == nil {
		return added + "\n" + text
	}
	if len(g.items) > 0 {
		last := g.items[len(g.items)-1]
		end, indent = max(last.value.end, last.comma+1), text[lineStart(text, last.start):last.start]
		rest := strings.TrimSpace(text[end:lineEnd(text, end)])
		ownLine = ownLine || strings.TrimSpace(indent) == "" && (rest == "" || rest[0] == '#')
		if g.bracket && last.comma == 0 {
			text, end = text[:end]+","+text[end:], end+1
		} else if g.bracket {
			added += ","
		}
	}
	if !ownLine {
		return text[:end] + " " + added + text[end:]
	}
	end = lineEnd(text, end)
	return text[:end] + "\n" + indent + added + text[end:]
}

// without removes an item with its comma, and its line if nothing else stands there.
func (l *layout) without(g *group, i int) string {
	it := g.items[i]
	gone := span{it.start, max(it.value.end, it.comma+1)}
	if it.comma == 0 && i > 0 && g.bracket {
		gone.start = g.items[i-1].comma
	}
	before, after := l.text[:gone.start]+l.commentsIn(gone), l.text[gone.end:]
	if it.comma > 0 {
		after = strings.TrimLeft(after, " ")
	}
	start, end := lineStart(before, len(before)), lineEnd(after, 0)
	if strings.TrimSpace(before[start:]+after[:end]) == "" {
		return before[:start] + strings.TrimPrefix(after[end:], "\n")
	}
	return before + after
}

// setList removes and adds single values, so that each that stays keeps its place and its comment.
func (l *layout) setList(path, wanted []string) string {
	for kept, steps := 0, len(l.text)+2*len(wanted); steps > 0; steps-- {
		table, i := l.find(path)
		if i < 0 || table.items[i].list == nil {
			break
		}
		switch list := table.items[i].list; {
		case kept < len(list.items):
			at := list.items[kept].value
			if value, ok := stringIn(l.text[at.start:at.end]); ok && kept < len(wanted) && value == wanted[kept] {
				kept++
			} else {
				l = layoutOf(l.without(list, kept))
			}
		case kept < len(wanted):
			written, _ := toml.Marshal(map[string]string{"v": wanted[kept]}) // Set has written all of them
			l, kept = layoutOf(l.with(list, strings.TrimSpace(string(written[len("v ="):])))), kept+1
		default:
			return l.text
		}
	}
	return l.text
}
