package bucket

import (
	"errors"
	"iter"
	"math"
	"time"
)

// The latest version of a key is in the current rows, unless it is a delete marker. All other versions are
// in the history. So a listing of objects never meets an old version or a marker.

// newest is a sequence number at or above that of every version.
const newest = math.MaxUint64

func (o *Object) current() bool { return o.Latest() && !o.Marker }

func (b *Bucket) place(o *Object) []byte {
	if o.current() {
		return b.key(currentRow, o.Key)
	}
	return b.historyKey(o.Key, o.sequence)
}

// file writes a version's row.
func (e *Editor) file(o *Object) {
	chunks := o.Chunks
	if o.upload != "" {
		chunks = nil
	}
	e.put(e.place(o), o.encode(), chunks)
	if o.null && !o.current() {
		pointer := newEncoder()
		pointer.number(o.sequence)
		e.put(e.key(nullRow, o.Key), pointer, nil)
	}
}

// unfile deletes what file has written.
func (e *Editor) unfile(o *Object) {
	e.delete(e.place(o))
	if o.null && !o.current() {
		e.delete(e.key(nullRow, o.Key))
	}
}

// refile moves a version to where it belongs when it is replaced, or is the latest again.
func (e *Editor) refile(o *Object, replaced time.Time) {
	e.unfile(o)
	o.Replaced = replaced
	e.file(o)
}

// Object returns a version, which may be a delete marker. If there is none, the error is ErrNoKey
// for the empty ID, and otherwise ErrNoVersion.
func (b *Bucket) Object(key string, id VersionID) (*Object, error) {
	if !ValidKey(key) {
		return nil, ErrKey
	}
	o, err := b.latest(key)
	if err == nil && id != "" {
		o, err = b.version(key, o, id)
	}
	switch {
	case err != nil:
		return nil, err
	case o != nil:
		return o, nil
	case id == "":
		return nil, ErrNoKey
	}
	return nil, ErrNoVersion
}

// Missing reports whether an error says that a key or version does not exist.
func Missing(err error) bool { return errors.Is(err, ErrNoKey) || errors.Is(err, ErrNoVersion) }

// latest returns nil if the key has no version.
func (b *Bucket) latest(key string) (*Object, error) {
	o, err := b.get(key, b.key(currentRow, key))
	if o == nil && err == nil && b.Versioning != Unversioned {
		o, _, err = first(b.history(key))
	}
	return o, err
}

// version returns nil if the key, whose latest version is given, has no version with the ID.
func (b *Bucket) version(key string, latest *Object, id VersionID) (*Object, error) {
	if id == Null {
		return b.nullVersion(key, latest)
	}
	sequence, err := id.sequence()
	if err != nil {
		return nil, err
	}
	o := latest
	if o != nil && o.sequence != sequence {
		o, err = b.get(key, b.historyKey(key, sequence))
	}
	if o == nil || o.null {
		return nil, err
	}
	return o, err
}

func (b *Bucket) nullVersion(key string, latest *Object) (*Object, error) {
	if latest == nil || latest.null {
		return latest, nil
	}
	row, found, err := b.view.Get(b.key(nullRow, key))
	if err != nil || !found {
		return nil, err
	}
	d := newDecoder(row)
	sequence := d.number()
	if err := d.end(row); err != nil {
		return nil, err
	}
	return b.get(key, b.historyKey(key, sequence))
}

func (b *Bucket) get(key string, rowKey []byte) (*Object, error) {
	row, found, err := b.view.Get(rowKey)
	if err != nil || !found {
		return nil, err
	}
	return b.decodeObject(key, row)
}

// history yields a key's rows in the history, newest first.
func (b *Bucket) history(key string) iter.Seq2[*Object, error] {
	prefix := b.escaped(historyRow, key)
	return scan(b.view, prefix, prefix, b.decodeHistory)
}

// objects yields the current objects from a key on.
func (b *Bucket) objects(from string) iter.Seq2[*Object, error] {
	return scan(b.view, b.key(currentRow, ""), b.key(currentRow, from), b.decodeCurrent)
}

// versions yields all versions by key and then newest first, beginning at a key and a sequence number.
func (b *Bucket) versions(from string, sequence uint64) iter.Seq2[*Object, error] {
	return func(yield func(*Object, error) bool) {
		next, stop := iter.Pull2(scan(b.view, b.key(historyRow, ""), b.historyKey(from, sequence), b.decodeHistory))
		defer stop()
		old, oldErr, more := next()
		oldOnes := func(before string) bool {
			for ; more && (oldErr != nil || old.Key < before); old, oldErr, more = next() {
				if !yield(old, oldErr) || oldErr != nil {
					return false
				}
			}
			return true
		}
		for o, err := range b.objects(from) {
			if err != nil {
				yield(nil, err)
				return
			}
			if !oldOnes(o.Key) || (o.Key != from || o.sequence <= sequence) && !yield(o, nil) {
				return
			}
		}
		oldOnes(beyond)
	}
}
