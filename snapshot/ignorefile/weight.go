package ignorefile

import "strings"

// This file estimates the work of the library's matcher. A count, unlike a timer, gives a backup and its restore the same answer.

// weight describes some patterns. All but the first field count bytes.
type weight struct {
	patterns int64
	all      int64
	starred  int64 // of those with *, which are tried at each byte of a name
	deep     int64 // of those with **, which are also tried at each folder
}

func weightOf(pattern string) weight {
	w := weight{patterns: 1, all: int64(len(pattern) * (1 + strings.Count(pattern, "[:")))} // each [: searches for its end
	if strings.Contains(pattern, "*") {
		w.starred = w.all
	}
	if strings.Contains(pattern, "**") {
		w.deep = w.all
	}
	return w
}

func (w weight) plus(other weight) weight {
	return weight{w.patterns + other.patterns, w.all + other.all, w.starred + other.starred, w.deep + other.deep}
}

// steps bounds the comparisons for a path and the folders above it. The usual number is a small part of that.
func (w weight) steps(path string) int64 {
	depth := int64(strings.Count(path, "/") + 1)
	return depth*w.all + int64(len(path))*(w.starred+depth*w.deep)
}
