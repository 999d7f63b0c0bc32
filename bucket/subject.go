package bucket

import (
	"bytes"
	"slices"
	"strings"

	"holdfast/bucket/table"
)

// Subject is what a change is about, and is undone as a whole: a key with all its versions, or one setting of a bucket.
type Subject struct {
	Bucket  string
	Key     string // of the object, or the name of the setting
	Setting bool
}

// MainSettings names the Settings as a Subject. The public access block belongs to them, since they repeat its flags.
const MainSettings = "settings"

// SubjectOf returns what a row belongs to. Parts and unfinished uploads belong to no Subject.
func SubjectOf(rowKey []byte) (s Subject, ok bool) {
	name, rest, _ := strings.Cut(string(rowKey), "\x00")
	if s.Bucket, ok = strings.CutPrefix(name, allBuckets); !ok || rest == "" {
		return s, false
	}
	switch s.Key = rest[1:]; rest[0] {
	case currentRow, nullRow:
	case historyRow:
		s.Key = unescape(s.Key)
	case settingsRow:
		if s.Setting = true; s.Key == "" || Document(s.Key) == PublicAccess {
			s.Key = MainSettings
		}
	default:
		return s, false
	}
	return s, true
}

// IsMain reports whether the Subject is the MainSettings.
func (s Subject) IsMain() bool { return s.Setting && s.Key == MainSettings }

// RowKey returns the key of the setting's or the current version's row. Settings sort before objects.
func (s Subject) RowKey() []byte {
	switch b := (&Bucket{Name: s.Bucket}); {
	case s.IsMain():
		return SettingsKey(s.Bucket)
	case s.Setting:
		return b.key(settingsRow, s.Key)
	default:
		return b.key(currentRow, s.Key)
	}
}

// Prefixes returns what the keys of its rows begin with, in ascending order. Those of longer object keys may do so too.
func (s Subject) Prefixes() [][]byte {
	if b := (&Bucket{Name: s.Bucket}); !s.Setting {
		return [][]byte{s.RowKey(), b.escaped(historyRow, s.Key), b.key(nullRow, s.Key)}
	}
	return [][]byte{s.RowKey()}
}

// Rows returns its rows in a view, by key. Those of an object begin with its latest version.
func (s Subject) Rows(v table.View) (all []table.Row, err error) {
	b, single := &Bucket{Name: s.Bucket}, [][]byte{s.RowKey()}
	if s.IsMain() {
		single = append(single, b.key(settingsRow, string(PublicAccess)))
	} else if !s.Setting {
		for row, err := range rows(v, b.escaped(historyRow, s.Key)) {
			if err != nil {
				return nil, err
			}
			all = append(all, row)
		}
		single = append(single, b.key(nullRow, s.Key))
	}
	for _, key := range single {
		if row, found, err := v.Get(key); err != nil {
			return nil, err
		} else if found {
			all = append(all, row)
		}
	}
	slices.SortFunc(all, func(a, b table.Row) int { return bytes.Compare(a.Key, b.Key) })
	return all, nil
}

// PartsPrefix returns what the keys of all parts in a bucket begin with.
func PartsPrefix(name string) []byte { return (&Bucket{Name: name}).key(partRow, "") }

// VersionsBelow returns the beginnings of the keys of the rows that the Subjects below a prefix have.
func VersionsBelow(name, prefix string) [][]byte {
	current, history, null, _ := (&Bucket{Name: name}).below(prefix)
	return [][]byte{current, history, null}
}

// IsVainDeletion reports whether a row key is that of no version, which a Deletion with Noted deletes if it finds nothing.
func IsVainDeletion(rowKey []byte) bool {
	s, ok := SubjectOf(rowKey)
	return ok && bytes.Equal(rowKey, (&Bucket{Name: s.Bucket}).historyKey(s.Key, newest))
}
