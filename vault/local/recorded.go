package local

import (
	"strings"

	"holdfast/internal/ident"
	"holdfast/vault/local/statefile"
)

// most is how many IDs the file keeps. An older one counts as another machine's.
const most = 4096

// Recorded is what the commands on this machine have recorded in one vault. The zero value has nothing.
type Recorded struct{ ids map[string]bool }

// Has reports whether a command on this machine has made the request or the charter with an ID in hexadecimal digits.
func (s Recorded) Has(id string) bool { return s.ids[id] }

// LoadRecorded returns the set in a vault's folder. A file that is missing or damaged has less in it, and never more.
func LoadRecorded(dir string) Recorded {
	s := Recorded{map[string]bool{}}
	for _, id := range read(dir) {
		s.ids[id] = true
	}
	return s
}

func read(dir string) []string {
	text, _, _ := statefile.Recorded.In(dir).Load() // see Load
	return strings.Fields(string(text))
}

// NoteRecorded adds what a command has just signed. A failure only makes its news longer, so it is not reported.
func NoteRecorded(dir string, id ident.CID) {
	ids := append(read(dir), id.Hex())
	text := strings.Join(ids[max(0, len(ids)-most):], "\n") + "\n"
	_ = statefile.Recorded.In(dir).Save([]byte(text))
}
