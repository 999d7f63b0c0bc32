package tablestore

import (
	"strings"

	"holdfast/bucket/table"
)

// A transaction's author is encoded as one more change. A reader without authors takes it for a row of the store's own, which
// each transaction replaces and which nothing reads.
const (
	authorKey = "\x00a"
	maxAuthor = 1 << 10 // bytes; a longer value names no author
)

// SPEC: A transaction names its **author** with a first change that puts the key `00 61`.
func authorChange(a table.Author) *change {
	return &change{Row: table.Row{Key: []byte(authorKey), Value: []byte(a.ID + " " + a.Name)}}
}

// authorIn is the inverse of authorChange. Any other change gives the zero value.
func authorIn(c *change) table.Author {
	if string(c.Key) != authorKey || len(c.Value) > maxAuthor || len(c.Chunks) > 0 {
		return table.Author{}
	}
	if id, name, found := strings.Cut(string(c.Value), " "); found && id != "" {
		return table.Author{ID: id, Name: name}
	}
	return table.Author{}
}
