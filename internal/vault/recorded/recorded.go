package recorded

import (
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/vault/statefile"
)

// most is how many IDs the file keeps. An older one counts as another machine's.
const most = 4096

// Set is what the commands on this machine have recorded in one vault. The zero value has nothing.
type Set struct{ ids map[string]bool }

// Has reports whether a command on this machine has made the request or the charter with an ID in hexadecimal digits.
func (s Set) Has(id string) bool { return s.ids[id] }

// Load returns the set in a vault's folder. A file that is missing or damaged has less in it, and never more.
func Load(dir string) Set {
	s := Set{map[string]bool{}}
	for _, id := range read(dir) {
		s.ids[id] = true
	}
	return s
}

func read(dir string) []string {
	text, _, _ := statefile.Recorded.In(dir).Load() // see Load
	return strings.Fields(string(text))
}

// Note adds what a command has just signed. A failure only makes its news longer, so it is not reported.
func Note(dir string, id ident.CID) {
	ids := append(read(dir), id.Hex())
	text := strings.Join(ids[max(0, len(ids)-most):], "\n") + "\n"
	_ = statefile.Recorded.In(dir).Save([]byte(text))
}
