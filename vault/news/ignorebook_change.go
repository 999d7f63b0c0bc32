package news

import (
	"fmt"
	"strings"

	"holdfast/internal/prose"
	"holdfast/internal/visible"
)

const (
	mostNamed   = 3
	longestPath = 200
)

// IgnoreChange is how the ignore files of one backup differ from those of the one before.
type IgnoreChange struct {
	ID      string `cbor:"id"`
	Time    int64  `cbor:"time"` // in milliseconds
	Job     string `cbor:"job,omitempty"`
	New     files  `cbor:"new"`
	Changed files  `cbor:"changed"`
	Removed files  `cbor:"removed"` // or without patterns now, or in a folder that is no longer read
	Ignored int64  `cbor:"ignored"` // how many files and folders all ignore files of that backup have left out
}

type files struct {
	First []string `cbor:"first,omitempty"` // safe to show
	Count int      `cbor:"count"`
}

func (f *files) add(path []byte) {
	if f.Count++; f.Count <= mostNamed {
		f.First = append(f.First, shortPath(string(path)))
	}
}

// describe returns a clause about the files, if there are any.
func (f files) describe(one, several string) []string {
	names := strings.Join(f.First, ", ")
	switch {
	case f.Count == 0:
		return nil
	case f.Count == 1:
		return []string{"the ignore file " + names + " " + one}
	case f.Count > len(f.First):
		names += fmt.Sprintf(" and %d more", f.Count-len(f.First))
	}
	return []string{"the ignore files " + names + " " + several}
}

func (c IgnoreChange) isEmpty() bool { return c.New.Count+c.Changed.Count+c.Removed.Count == 0 }

// String says what has changed, and how to see its effect.
func (c IgnoreChange) String() string {
	clauses := c.New.describe("is new", "are new")
	clauses = append(clauses, c.Changed.describe("has changed", "have changed")...)
	clauses = append(clauses, c.Removed.describe("no longer applies", "no longer apply")...)
	text := strings.Join(clauses, "; ")
	if c.Ignored == 0 {
		return text + "; ignore files leave nothing out"
	}
	text += "; ignore files leave out " + prose.Plural(int(c.Ignored), "path")
	if c.Job == "" {
		return text + "; for a list, repeat the backup with --dry-run -v"
	}
	return text + "; for a list: holdfast run " + visible.Text(c.Job) + " --dry-run -v"
}
