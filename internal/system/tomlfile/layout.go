package tomlfile

import (
	"slices"
	"strings"

	"github.com/BurntSushi/toml"
)

// layout says where the parts of a valid text stand.
type layout struct {
	text     string
	at       int
	tables   []*group // the keys before the first header, each header's, and inline tables
	comments []span
}

type span struct{ start, end int }

// group is a table or a list.
type group struct {
	path    []string
	bracket bool // its items stand between brackets, with commas
	open    int  // behind the bracket or the header
	items   []item
}

// item is a key with its value, or a value of a list.
type item struct {
	path         []string
	start, comma int // comma is 0 if none follows
	value        span
	list         *group // if the value is one
}

// unnamed stands in the path of what lies in a list. A key is valid UTF-8, so none has this name.
const unnamed = "\xff"

func layoutOf(text string) *layout {
	l := &layout{text: text, tables: []*group{{}}}
	for table := l.tables[0]; l.skip() != 0; {
		if text[l.at] != '[' {
			table.items = append(table.items, l.item(table.path, true))
			continue
		}
		brackets, path := 1, []string(nil)
		if strings.HasPrefix(text[l.at:], "[[") {
			brackets, path = 2, []string{unnamed}
		}
		l.at += brackets
		table = &group{path: append(path, l.key()...)}
		l.at += brackets
		table.open, l.tables = l.at, append(l.tables, table)
	}
	return l
}

// skip passes spaces and comments, and returns the next byte; 0 at the end.
func (l *layout) skip() byte {
	for ; l.at < len(l.text); l.at++ {
		switch c := l.text[l.at]; c {
		case '#':
			l.comments = append(l.comments, span{l.at, lineEnd(l.text, l.at)})
			l.at = lineEnd(l.text, l.at) - 1
		case ' ', '\t', '\r', '\n':
		default:
			return c
		}
	}
	return 0
}

// word passes a string, or else everything up to one of some bytes.
func (l *layout) word(ends string) string {
	rest := l.text[min(l.at, len(l.text)):]
	n := strings.IndexAny(rest+ends, ends)
	if strings.IndexAny(rest, `"'`) == 0 {
		_, n = cutString(rest)
	}
	word := strings.TrimRight(rest[:n], " \t\r")
	l.at += len(word)
	return word
}

func (l *layout) key() (path []string) {
	for {
		l.skip()
		name := l.word(".=]")
		if quoted, ok := stringIn(name); ok {
			name = quoted
		}
		if path = append(path, name); l.skip() != '.' {
			return path
		}
		l.at++
	}
}

// stringIn decodes a value that is a string.
func stringIn(raw string) (string, bool) {
	var doc struct{ V string }
	_, err := toml.Decode("V = "+raw, &doc)
	return doc.V, err == nil
}

func (l *layout) item(in []string, hasKey bool) item {
	it := item{start: l.at, path: []string{unnamed}}
	if hasKey {
		it.path = slices.Concat(in, l.key())
		l.at++
	}
	first := l.skip()
	it.value.start = l.at
	switch first {
	case '[':
		it.list = l.bracketed(it.path, ']')
	case '{':
		table := l.bracketed(it.path, '}')
		l.tables = append(l.tables, table)
	default:
		if l.word(",]}#\n") == "" { // the decoder accepts a few texts that are not TOML; the result is verified
			l.at++
		}
	}
	it.value.end = min(l.at, len(l.text))
	return it
}

func (l *layout) bracketed(path []string, closing byte) *group {
	l.at++
	g := &group{path: path, bracket: true, open: l.at}
	for next := l.skip(); next != closing && next != 0; next = l.skip() {
		it := l.item(path, closing == '}')
		if l.skip() == ',' {
			it.comma = l.at
			l.at++
		}
		g.items = append(g.items, it)
	}
	l.at++
	return g
}

func lineEnd(text string, i int) int {
	line, _, _ := strings.Cut(text[i:], "\n")
	return i + len(line)
}

func lineStart(text string, i int) int { return strings.LastIndexByte(text[:i], '\n') + 1 }
