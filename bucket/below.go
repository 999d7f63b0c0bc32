package bucket

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/bucket/table"
)

// This file finds the rows of the keys below a prefix, for a rewind of these alone.

// ErrUnfit says that a bucket, with the settings that it has now, cannot take the versions of an earlier time.
var ErrUnfit = errors.New("the bucket's present settings do not allow the versions of that time")

// ValidPrefix reports whether a text names a part of a bucket. The slash keeps 12/ apart from 120/.
func ValidPrefix(prefix string) bool { return ValidKey(prefix) && strings.HasSuffix(prefix, "/") }

// SettingsKey returns the key of the row without which a bucket does not exist.
func SettingsKey(name string) []byte { return (&Bucket{Name: name}).key(settingsRow, "") }

// below returns what the keys of a prefix's rows begin with, parts aside.
func (b *Bucket) below(prefix string) (current, history, null, uploads []byte) {
	escaped := strings.ReplaceAll(prefix, "\x00", "\x00\xff")
	return b.key(currentRow, prefix), b.key(historyRow, escaped), b.key(nullRow, prefix), b.key(uploadRow, escaped)
}

// Select returns the rows that show a bucket's settings and its objects below some prefixes, or without any the whole
// bucket. Parts are deferred, since a part's row does not name its object.
func Select(name string, prefixes ...string) table.Selection {
	if len(prefixes) == 0 {
		return table.Selection{Prefixes: [][]byte{Prefix(name)}}
	}
	s := table.Selection{Prefixes: [][]byte{SettingsKey(name)}, Deferred: PartsPrefix(name)}
	for _, prefix := range prefixes {
		current, history, null, uploads := (&Bucket{Name: name}).below(prefix)
		s.Prefixes = append(s.Prefixes, current, history, null, uploads)
	}
	s.Named = func(v table.View) (all [][]byte, _ error) {
		for _, prefix := range prefixes {
			rows, err := RowsBelow(name, prefix, v)
			if err != nil {
				return nil, err
			}
			all = append(all, rows...)
		}
		return all, nil
	}
	return s
}

// PartsOf returns what the keys of the parts of a row's version begin with, or nil if there are none.
func PartsOf(row table.Row) []byte {
	if o, err := VersionIn(row); err == nil && o != nil && o.upload != "" {
		return append(PartsPrefix(o.Bucket), o.upload...)
	}
	return nil
}

// RowsBelow returns the beginnings of the keys of all rows that belong to a prefix in any of the views. They ascend,
// and none begins with another.
func RowsBelow(name, prefix string, views ...table.View) ([][]byte, error) {
	b := &Bucket{Name: name}
	current, history, null, uploads := b.below(prefix)
	all := [][]byte{current, history, null, uploads}
	for _, v := range views {
		for _, from := range [][]byte{current, history, uploads} {
			for id, err := range scan(v, from, from, b.uploadIn) {
				if err != nil {
					return nil, err
				}
				if len(id) == uploadIDSize {
					all = append(all, b.key(partRow, string(id)))
				}
			}
		}
	}
	slices.SortFunc(all, bytes.Compare)
	return slices.CompactFunc(all, bytes.Equal), nil
}

// uploadIn returns the ID under which a version or an unfinished upload has its parts. A row that cannot be read has none.
func (b *Bucket) uploadIn(row table.Row) (UploadID, error) {
	if o, err := VersionIn(row); o != nil && err == nil {
		return o.upload, nil
	} else if !bytes.HasPrefix(row.Key, b.key(uploadRow, "")) {
		return "", nil
	}
	return UploadID(row.Key[max(0, len(row.Key)-uploadIDSize):]), nil
}

// Fits returns ErrUnfit, with the remedy, if the bucket's settings have no place for a version.
func (b *Bucket) Fits(o *Object) error {
	switch {
	case b.Admits(o.Lock) != nil:
		return fmt.Errorf("%w: %q had a lock; enable object lock in the bucket", ErrUnfit, o.Key)
	case b.Versioning == Unversioned && (!o.null || !o.current()):
		return fmt.Errorf("%w: %q had versions; enable versioning in the bucket", ErrUnfit, o.Key)
	}
	return nil
}
