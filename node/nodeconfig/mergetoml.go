package nodeconfig

import (
	"slices"
	"strings"

	"holdfast/internal/lazy"
)

// This file changes a TOML text that a person has written, and leaves alone what it does
// not change.

// table is a part of a TOML text: the keys before the first header, or a header and what
// follows it, with the comments right above it.
type table struct {
	header string // "[[volume]]"; empty for the first
	lines  []string
}

var (
	headerLine = lazy.Regexp(`^\s*(\[+[^\]]*\]+)`)
	keyLine    = lazy.Regexp(`^(\s*)([A-Za-z0-9_-]+)(\s*=\s*)("(?:[^"\\]|\\.)*"|'[^']*'|\[[^\]]*\]|[^#"'\[]*[^#"'\[\s])(.*)$`)
)

// tablesOf splits a text.
func tablesOf(text string) []table {
	out := []table{{}}
	for line := range strings.Lines(text) {
		last := &out[len(out)-1]
		found := headerLine().FindStringSubmatch(line)
		if found == nil {
			last.lines = append(last.lines, strings.TrimSuffix(line, "\n"))
			continue
		}
		from := len(last.lines)
		for from > 0 && strings.HasPrefix(strings.TrimSpace(last.lines[from-1]), "#") {
			from--
		}
		above := slices.Clone(last.lines[from:])
		last.lines = last.lines[:from]
		out = append(out, table{strings.ReplaceAll(found[1], " ", ""), append(above, strings.TrimSuffix(line, "\n"))})
	}
	return out
}

// value returns what stands for a key, as it is written, or nothing.
func (t table) value(key string) string {
	for _, line := range t.lines {
		if found := keyLine().FindStringSubmatch(line); found != nil && found[2] == key {
			return found[4]
		}
	}
	return ""
}

// set writes a key; an empty value removes it.
func (t *table) set(key, value string) {
	for i, line := range t.lines {
		found := keyLine().FindStringSubmatch(line)
		if found == nil || found[2] != key {
			continue
		}
		if value == "" {
			t.lines = slices.Delete(t.lines, i, i+1)
		} else {
			t.lines[i] = found[1] + key + found[3] + value + found[5]
		}
		return
	}
	if value == "" {
		return
	}
	end := len(t.lines)
	for end > 0 && strings.TrimSpace(t.lines[end-1]) == "" {
		end--
	}
	t.lines = slices.Insert(t.lines, end, key+" = "+value)
}

// plain returns a table without the indent and the empty lines that the encoder writes.
func (t table) plain() table {
	var lines []string
	for _, line := range t.lines {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	return table{t.header, lines}
}

// become makes of a table what two texts of the program differ in.
func (t *table) become(before, after table) {
	for _, from := range []table{before, after} {
		for _, line := range from.lines {
			if found := keyLine().FindStringSubmatch(line); found != nil && before.value(found[2]) != after.value(found[2]) {
				t.set(found[2], after.value(found[2]))
			}
		}
	}
}

// MergeTOML returns a text with the changes that lead from one text of the program to the
// next. Tables of one header are told apart by a key: those that have gone go, those that
// are new come last. The caller reads the result, since a person may write the same in ways
// that are not understood here.
func MergeTOML(text, before, after, key string) string {
	own, old, wanted := tablesOf(text), tablesOf(before), tablesOf(after)
	find := func(all []table, t table) int {
		return slices.IndexFunc(all, func(o table) bool {
			return o.header == t.header && plainValue(o.value(key)) == plainValue(t.value(key))
		})
	}
	own[0].become(old[0], wanted[0])
	out := own[:1]
	for _, t := range own[1:] {
		was, is := find(old[1:], t), find(wanted[1:], t)
		switch {
		case was >= 0 && is >= 0:
			t.become(old[1+was], wanted[1+is])
		case was >= 0:
			continue
		}
		out = append(out, t)
	}
	for _, t := range wanted[1:] {
		if find(old[1:], t) < 0 {
			out = append(out, t.plain())
		}
	}
	var b strings.Builder
	for i, t := range out {
		if i > 0 && !strings.HasSuffix(b.String(), "\n\n") {
			b.WriteString("\n")
		}
		for _, line := range t.lines {
			b.WriteString(line + "\n")
		}
	}
	return b.String()
}

// plainValue is a text without its quotes.
func plainValue(s string) string { return strings.Trim(s, `"'`) }
