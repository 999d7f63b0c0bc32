package bucket

import (
	"bytes"
	"encoding/binary"
	"iter"
	"net/netip"
	"strings"
	"unicode/utf8"

	"holdfast/bucket/table"
)

// MaxKey is the length of the longest object key, in bytes.
const MaxKey = 1024

// The kinds of row, which follow the bucket's prefix.
const (
	settingsRow = 1 + iota // then nothing, or the name of a document
	partRow                // then the upload's ID and the part's number
	currentRow             // then the key
	historyRow             // then the escaped key and the inverted sequence number
	nullRow                // then the key; says where in the history the null version is
	uploadRow              // then the escaped key and the upload's ID
)

const (
	allBuckets = "b"
	// beyond, appended to a text, sorts after every key that begins with that text: UTF-8 has no such byte.
	beyond = "\xff"
)

// Prefix returns what the keys of all rows of a bucket, and of no others, begin with.
func Prefix(name string) []byte { return []byte(allBuckets + name + "\x00") }

// ValidName reports whether S3 clients may use a name.
func ValidName(name string) bool {
	if len(name) < 3 || len(name) > 63 {
		return false
	}
	for label := range strings.SplitSeq(name, ".") {
		if label == "" || label[0] == '-' || label[len(label)-1] == '-' || strings.ContainsFunc(label, foreign) {
			return false
		}
	}
	if strings.Count(name, ".") == 3 {
		_, err := netip.ParseAddr(name)
		return err != nil
	}
	return true
}

func foreign(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') && r != '-' }

// Internal reports whether a name is that of a bucket which S3 clients can neither reach nor create:
// an underscore and a valid name.
func Internal(name string) bool { return strings.HasPrefix(name, "_") && ValidName(name[1:]) }

// ValidKey reports whether an object may have a key.
func ValidKey(key string) bool { return key != "" && len(key) <= MaxKey && utf8.ValidString(key) }

func (b *Bucket) key(kind byte, rest string) []byte {
	k := make([]byte, 0, len(b.Name)+len(rest)+24)
	k = append(append(append(k, allBuckets...), b.Name...), 0, kind)
	return append(k, rest...)
}

// rest returns what follows the kind in a row's key.
func (b *Bucket) rest(row table.Row) string { return string(row.Key[len(allBuckets)+len(b.Name)+2:]) }

// escaped returns a row key that more bytes can follow without changing the order of object keys.
func (b *Bucket) escaped(kind byte, key string) []byte {
	return append(b.key(kind, strings.ReplaceAll(key, "\x00", "\x00\xff")), 0, 0)
}

func unescape(rest string) string {
	key, _, _ := strings.Cut(rest, "\x00\x00")
	return strings.ReplaceAll(key, "\x00\xff", "\x00")
}

func (b *Bucket) historyKey(key string, sequence uint64) []byte {
	return binary.BigEndian.AppendUint64(b.escaped(historyRow, key), ^sequence)
}

func (b *Bucket) partKey(id UploadID, number int) []byte {
	return binary.BigEndian.AppendUint16(b.key(partRow, string(id)), uint16(number))
}

func (b *Bucket) uploadKey(key string, id UploadID) []byte {
	return append(b.escaped(uploadRow, key), id...)
}

// scan yields the decoded rows that have a prefix, from a key on. Nothing follows an error.
func scan[T any](v table.View, prefix, from []byte, decode func(table.Row) (T, error)) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for row, err := range v.Scan(from) {
			var value T
			if err == nil {
				if !bytes.HasPrefix(row.Key, prefix) {
					return
				}
				value, err = decode(row)
			}
			if !yield(value, err) || err != nil {
				return
			}
		}
	}
}

// rows yields the rows that have a prefix.
func rows(v table.View, prefix []byte) iter.Seq2[table.Row, error] {
	return scan(v, prefix, prefix, func(r table.Row) (table.Row, error) { return r, nil })
}

func first[T any](all iter.Seq2[T, error]) (value T, found bool, err error) {
	for value, err = range all {
		return value, err == nil, err
	}
	return value, false, nil
}
