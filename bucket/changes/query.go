package changes

import (
	"slices"
	"strings"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
)

// Place is the part of a bucket that is asked about.
type Place struct {
	Bucket   string
	Prefixes []string // none stands for all objects, and the settings
}

// Below returns the Place of one prefix, which is empty for the whole bucket.
func Below(name, prefix string) Place {
	if prefix == "" {
		return Place{Bucket: name}
	}
	return Place{Bucket: name, Prefixes: []string{prefix}}
}

func (p Place) whole() bool { return len(p.Prefixes) == 0 }

// subjectOf returns what a row of rows belongs to, if that is in the Place.
func (p Place) subjectOf(d tablestore.Difference) (bucket.Subject, bool) {
	s, ok := bucket.SubjectOf(d.Key())
	return s, ok && (p.whole() || !s.Setting)
}

// rows returns the beginnings of the keys of the bucket's settings and the Place's versions.
func (p Place) rows() [][]byte {
	return p.gather(func(prefix string) [][]byte { return bucket.VersionsBelow(p.Bucket, prefix) })
}

// currentRows is rows without older versions and delete markers.
func (p Place) currentRows() [][]byte {
	return p.gather(func(prefix string) [][]byte { return [][]byte{bucket.Subject{Bucket: p.Bucket, Key: prefix}.RowKey()} })
}

func (p Place) gather(below func(prefix string) [][]byte) [][]byte {
	all := [][]byte{bucket.SettingsKey(p.Bucket)}
	if p.whole() {
		all = append(all, below("")...)
	}
	for _, prefix := range p.Prefixes {
		all = append(all, below(prefix)...)
	}
	return tablestore.Disjoint(all)
}

// Choice selects changes by their time and their author.
type Choice struct {
	Since, Until time.Time // both belong to the span
	// Keys are IDs, names of keys of the file, or beginnings of IDs with a * behind them. None stands for every author.
	Keys []string
	// Present are the keys that the file has now. They select nothing, but help to tell that a name was reused.
	Present []table.Author `json:",omitempty"`
}

func (c Choice) spans(t time.Time) bool { return !t.Before(c.Since) && !t.After(c.Until) }

func (c Choice) has(s Stamp) bool {
	return c.spans(s.Time) && (len(c.Keys) == 0 || slices.ContainsFunc(c.Keys, func(key string) bool { return names(key, s.Author) }))
}

// misses reports whether a change is passed over only because its author is unknown.
func (c Choice) misses(s Stamp) bool { return len(c.Keys) > 0 && c.spans(s.Time) && s.Author.ID == "" }

// names does not take a derived key for its parent, whose other derived keys are in honest hands.
func names(key string, a table.Author) bool {
	if beginning, open := strings.CutSuffix(key, "*"); open {
		return a.ID != "" && strings.HasPrefix(a.ID, beginning)
	}
	return key != "" && (key == a.ID || key == a.Name)
}

// Source is a vault whose past is read.
type Source struct {
	Ledger tablestore.Ledger
	Dir    string // for temporary files; empty for the system's folder
}
