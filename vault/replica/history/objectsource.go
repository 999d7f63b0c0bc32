package history

import (
	"bytes"
	"crypto/rand"
)

// objectPrefix begins the source of an entry that put has made.
const objectPrefix = "object"

// NewObjectSource returns a source that no other snapshot has. Automatic expiry takes only snapshots that have newer
// ones of their source.
//
// SPEC: The `source` of an entry that stores objects is the ASCII text `object` and 10 random bytes.
func NewObjectSource() (source [16]byte) {
	_, _ = rand.Read(source[copy(source[:], objectPrefix):]) // it never fails
	return source
}

// IsObjectSource reports whether a source is one of NewObjectSource. Other objects have the source of their name.
func IsObjectSource(source [16]byte) bool { return bytes.HasPrefix(source[:], []byte(objectPrefix)) }

// MayBeBackup reports whether an entry is a snapshot whose source does not say that it stores objects.
func (l Link) MayBeBackup() bool { return l.IsSnapshot() && !IsObjectSource(l.Entry.Source) }
