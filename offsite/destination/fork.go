package destination

import (
	"errors"
	"io/fs"
	"slices"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/vault/local"
)

// Fork counts the certified entries of a copy that the vault lacks, and that the owner has not answered for.
type Fork struct {
	Entries int       `json:"entries"`
	First   time.Time `json:"first"` // when they were certified
	Last    time.Time `json:"last"`
}

// IsOpen reports whether there are any.
func (f Fork) IsOpen() bool { return f.Entries > 0 }

// Covers reports whether a time is within those of the entries.
func (f Fork) Covers(at time.Time) bool {
	return f.IsOpen() && !at.Before(f.First) && !at.After(f.Last)
}

const (
	answeredFile  = "answered"
	answeredLimit = 256 << 20
)

// Answered returns the entries of other branches that the owner has kept or rejected. An answer holds for all copies.
// A damaged line only asks the owner again.
func (b Book) Answered() (map[ident.CID]bool, error) {
	text, err := local.ReadLimited(b.path(answeredFile, ""), answeredLimit)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	all := map[ident.CID]bool{}
	for word := range strings.FieldsSeq(string(text)) {
		if id, err := ident.ParseCID(word); err == nil {
			all[id] = true
		}
	}
	return all, nil
}

// Answer adds to Answered, and returns when that will survive a crash. The caller has the vault's writer's lock.
func (b Book) Answer(entries []ident.CID) error {
	all, err := b.Answered()
	if err != nil {
		return err
	}
	for _, id := range entries {
		all[id] = true
	}
	var lines []string
	for id := range all {
		lines = append(lines, id.String()+"\n")
	}
	slices.Sort(lines)
	return b.write(answeredFile, "", []byte(strings.Join(lines, "")))
}
