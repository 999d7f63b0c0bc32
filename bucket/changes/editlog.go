package changes

import (
	"crypto/sha256"
	"encoding/binary"
	"iter"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/internal/wire"
)

// fingerprint identifies a row, or its absence, wherever its chunks are stored.
type fingerprint [sha256.Size]byte

func fingerprintOf(key []byte, row table.Row) fingerprint {
	// A rewind gives back no more access than there is, so what it writes may differ in that from every earlier value.
	if bucket.SetsAccess(key) {
		row = table.Row{}
	}
	row, _ = bucket.WithAccess(row, bucket.Access{}) // a row that cannot be read stays as it is
	var p []byte
	for _, field := range [][]byte{key, row.Key, row.Value} {
		p = append(binary.AppendUvarint(p, uint64(len(field))), field...)
	}
	for _, c := range row.Chunks {
		p = append(p, c.ID[:]...)
	}
	return sha256.Sum256(p)
}

// edit is the change of one row.
type edit struct {
	subject bucket.Subject
	Stamp
	key    []byte
	before table.Row // without a key if there was none, or if the change cannot be undone
	after  fingerprint
	tidies bool // a lifecycle rule has made it, and has left the current version alone
}

// editLog sorts edits by Subject in a file, so that memory does not grow with their number.
type editLog struct{ *tablestore.Sorted }

// storedEdit is a row of the file. The earlier row follows it, since that may have the largest size itself.
type storedEdit struct {
	Time    int64       `cbor:"t"`
	ID      []byte      `cbor:"i,omitempty"`
	Name    []byte      `cbor:"n,omitempty"`
	Key     []byte      `cbor:"k,omitempty"`
	After   fingerprint `cbor:"a"`
	Existed bool        `cbor:"e"`
	Tidies  bool        `cbor:"y"`
}

func newEditLog(dir string) (editLog, error) {
	file, err := tablestore.NewSorted(dir)
	return editLog{file}, err
}

func (l editLog) add(e edit) error {
	stored := storedEdit{e.Time.UnixMilli(), []byte(e.Author.ID), []byte(e.Author.Name), e.key, e.after, e.before.Key != nil, e.tidies}
	value, err := wire.Encode(stored)
	if err != nil {
		return err
	}
	key := e.subject.RowKey()
	if err := l.Add(table.Row{Key: key, Value: value}); err != nil || !stored.Existed {
		return err
	}
	return l.Add(table.Row{Key: key, Value: e.before.Value, Chunks: e.before.Chunks})
}

// all yields the edits of each Subject as they were added. Nothing follows an error.
func (l editLog) all() iter.Seq2[edit, error] {
	return func(yield func(edit, error) bool) {
		var stored storedEdit
		for row, err := range l.All() {
			var e edit
			if stored.Existed {
				e.before = table.Row{Key: stored.Key, Value: row.Value, Chunks: row.Chunks}
			} else if err == nil {
				if err = wire.Decode(row.Value, &stored); err == nil && stored.Existed {
					continue
				}
			}
			e.subject, _ = bucket.SubjectOf(row.Key)
			e.Stamp = Stamp{time.UnixMilli(stored.Time), table.Author{ID: string(stored.ID), Name: string(stored.Name)}}
			e.tidies = stored.Tidies
			e.key, e.after = stored.Key, stored.After
			if stored = (storedEdit{}); !yield(e, err) || err != nil {
				return
			}
		}
	}
}
