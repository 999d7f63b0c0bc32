package bucket

import (
	"bytes"

	"holdfast/bucket/table"
)

// This file reads and replaces the part of a row that says who may use a bucket or an object.

// Access is that part of the settings, of a version or of an unfinished upload. Only the settings have the two flags.
type Access struct {
	ACL                       ACL
	BlockPublic, IgnorePublic bool
}

// Equal reports whether both would be stored alike.
func (a Access) Equal(b Access) bool {
	return a.ACL.Equal(b.ACL) && a.BlockPublic == b.BlockPublic && a.IgnorePublic == b.IgnorePublic
}

// Access returns that part of the settings.
func (s Settings) Access() Access { return Access{s.ACL, s.BlockPublic, s.IgnorePublic} }

// splitKey returns the bucket and the kind of a row, and what follows these in its key. The kind is 0 outside all buckets.
func splitKey(rowKey []byte) (name string, kind byte, rest []byte) {
	head, tail, _ := bytes.Cut(rowKey, []byte{0})
	if len(tail) == 0 || !bytes.HasPrefix(head, []byte(allBuckets)) {
		return "", 0, nil
	}
	return string(head[len(allBuckets):]), tail[0], tail[1:]
}

// NameOf returns the bucket to which a row belongs, or "".
func NameOf(rowKey []byte) string {
	name, _, _ := splitKey(rowKey)
	return name
}

// SettingOf returns the document that a row holds, or "" for the Settings. Ok is false for the rows of objects.
func SettingOf(rowKey []byte) (name Document, ok bool) {
	_, kind, rest := splitKey(rowKey)
	if kind != settingsRow {
		return "", false
	}
	return Document(rest), true
}

// SetsAccess reports whether a row holds the policy or the public access block of a bucket.
func SetsAccess(rowKey []byte) bool {
	name, _ := SettingOf(rowKey)
	return name == Policy || name == PublicAccess
}

// DocumentIn returns the text in the row of a document, or nil for a row without a key.
func DocumentIn(row table.Row) ([]byte, error) {
	if row.Key == nil {
		return nil, nil
	}
	d := newDecoder(row)
	text := d.text()
	return []byte(text), d.end(row)
}

// DocumentRow returns the row of a document. For a nil text that has no key.
func DocumentRow(bucket string, name Document, text []byte) table.Row {
	if text == nil {
		return table.Row{}
	}
	value := newEncoder()
	value.text(string(text))
	return table.Row{Key: (&Bucket{Name: bucket}).key(settingsRow, string(name)), Value: value}
}

// AccessIn returns a row's Access, or nil if rows of its kind have none.
func AccessIn(row table.Row) (*Access, error) {
	access, _, err := decodeAccess(row)
	return access, err
}

// WithAccess returns a row with another Access. A row that has none stays as it is.
func WithAccess(row table.Row, a Access) (table.Row, error) {
	access, encodeWith, err := decodeAccess(row)
	if access != nil {
		row.Value = encodeWith(a)
	}
	return row, err
}

// decodeAccess also returns what encodes the row's value with another Access. Both are nil after an error.
func decodeAccess(row table.Row) (*Access, func(Access) []byte, error) {
	name, kind, rest := splitKey(row.Key)
	switch {
	case kind == settingsRow && len(rest) == 0:
		s, err := decodeSettings(row)
		if err != nil {
			return nil, nil, err
		}
		access := s.Access()
		return &access, func(a Access) []byte {
			s.ACL = a.ACL
			s.BlockPublic = a.BlockPublic
			s.IgnorePublic = a.IgnorePublic
			return s.encode()
		}, nil
	case kind == uploadRow:
		u, err := (&Bucket{Name: name}).decodeUpload(row)
		if err != nil {
			return nil, nil, err
		}
		return &Access{ACL: u.ACL}, func(a Access) []byte { u.ACL = a.ACL; return u.encode() }, nil
	}
	o, err := VersionIn(row)
	if err != nil || o == nil {
		return nil, nil, err
	}
	return &Access{ACL: o.ACL}, func(a Access) []byte { o.ACL = a.ACL; return o.encode() }, nil
}

// Counterparts returns the bucket's current object with the key of a version from another time, and that version
// itself, wherever its row is now. Each may be nil.
func (b *Bucket) Counterparts(o *Object) (current, same *Object, err error) {
	current, err = b.get(o.Key, b.key(currentRow, o.Key))
	if err != nil {
		return nil, nil, err
	}
	same, err = b.numbered(o.Key, o.sequence)
	if err != nil || same == nil || !same.Modified.Equal(o.Modified) {
		return current, nil, err
	}
	return current, same, nil
}
