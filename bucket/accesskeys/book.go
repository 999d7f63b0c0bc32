package accesskeys

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/internal/lazy"
	"holdfast/internal/typed"
)

// This file holds the records of what was taken away from keys.
//
// SPEC: Books are only ever united, so neither the order nor a repetition of their exchanges matters.

// The kinds of record.
const (
	removedKind = "removed" // with a random tag
	liftedKind  = "lifted"  // with the tag of a removal
	revokedKind = "revoked" // with what the key file says about derived keys
)

// maxRecord has room for the longest target that a derived key can match.
const maxRecord = 1 << 10

// recordForm allows kinds that a later release may add. They are kept, and mean nothing.
var recordForm = lazy.Regexp(`^[A-Za-z0-9._@+-]+ [0-9a-f]{32} [a-z]+ \PC.*$`)

// Book is a set of records, each a line "ID FINGERPRINT KIND DETAIL" without any secret. It never changes.
// The zero value is empty.
type Book struct{ records []string } // in ascending order

// NewBook leaves out what is no record.
func NewBook(records ...string) Book {
	records = slices.DeleteFunc(slices.Clone(records), func(r string) bool { return !isRecord(r) })
	slices.Sort(records)
	return Book{slices.Compact(records)}
}

func isRecord(line string) bool { return len(line) <= maxRecord && recordForm().MatchString(line) }

// ParseBook reads what Text has returned.
func ParseBook(p []byte) (Book, error) {
	var records []string
	for n, line := range typed.Lines(typed.Text(p)) {
		if line != "" && !isRecord(line) {
			return Book{}, fmt.Errorf("line %d is not a record of a removed or revoked key", n)
		}
		records = append(records, line)
	}
	return NewBook(records...), nil
}

// Text returns one record on each line.
func (b Book) Text() (text []byte) {
	for _, r := range b.records {
		text = append(append(text, r...), '\n')
	}
	return text
}

// Records returns the records in ascending order. The caller must not change them.
func (b Book) Records() []string { return b.records }

// IsEmpty reports whether the book has no record.
func (b Book) IsEmpty() bool { return len(b.records) == 0 }

// With returns the records of both books.
func (b Book) With(other Book) Book {
	all := slices.Concat(b.records, other.Without(b).records)
	slices.Sort(all)
	return Book{all}
}

// Without returns the records that the other book lacks.
func (b Book) Without(other Book) Book { return b.except(other.has) }

// WithoutLifts returns only the records that take something away.
func (b Book) WithoutLifts() Book {
	return b.except(func(r string) bool { kind, _ := splitRecord(r); return kind == liftedKind })
}

// At leaves out the revocations whose keys have all ended.
func (b Book) At(now time.Time) Book {
	return b.except(func(r string) bool {
		kind, detail := splitRecord(r)
		if kind != revokedKind {
			return false
		}
		id, _, _ := strings.Cut(r, " ")
		k := Key{ID: id}
		_ = k.decodeRevocation(detail) // one that is invalid covers no key
		k.revoked.dropEnded(now)
		return len(k.revoked) == 0
	})
}

func (b Book) has(record string) bool {
	_, found := slices.BinarySearch(b.records, record)
	return found
}

func (b Book) except(drop func(record string) bool) Book {
	return Book{slices.DeleteFunc(slices.Clone(b.records), drop)}
}

func splitRecord(record string) (kind, detail string) {
	fields := strings.SplitN(record, " ", 4)
	return fields[2], fields[3]
}

// after returns the rest of each record that begins with a prefix.
func (b Book) after(prefix string) (rests []string) {
	first, _ := slices.BinarySearch(b.records, prefix)
	for _, r := range b.records[first:] {
		rest, found := strings.CutPrefix(r, prefix)
		if !found {
			break
		}
		rests = append(rests, rest)
	}
	return rests
}
