package keptstore

import (
	"bytes"
	"errors"
	"path"
	"time"

	"holdfast/offsite/remote"
	"holdfast/store/backupdir"
)

// This file records which files were found damaged or missing. It has a bucket of its own.
// A damaged file's mark names its arrival, so it does not pass to a later file at the same path.

var (
	marksBucket  = []byte("damaged")
	scrubbingKey = []byte("\x00scrubbing")
)

// maxFolders bounds the look for vanished folders. A vault has about 520.
const maxFolders = 4096

// scrubbing is the Findings as they are stored.
type scrubbing struct{ Last, Checked, ReadTo int64 }

// Findings is the state of the search for damage.
type Findings struct {
	Last      int64     // grows with each finding; 0 before the first
	Unchecked bool      // no check has judged the last one. A crash can leave a harmless one
	ReadTo    time.Time // see NoteRead
}

// Findings first looks for one file of each folder, so it notices a folder that has vanished.
func (s *Store) Findings() (f Findings, err error) {
	err = s.update(func(t *txn) error {
		if err := t.lookAtFolders(); err != nil {
			return err
		}
		stored := t.scrubbing()
		f = Findings{stored.Last, stored.Last != stored.Checked, timeOf(stored.ReadTo)}
		return nil
	})
	return f, err
}

// NoteChecked records that a check has judged some findings.
func (s *Store) NoteChecked(f Findings) error {
	return s.update(func(t *txn) error { return t.changeScrubbing(func(stored *scrubbing) { stored.Checked = f.Last }) })
}

// NoteRead records how far the rotation has come.
func (s *Store) NoteRead(to time.Time) error {
	return s.update(func(t *txn) error { return t.changeScrubbing(func(stored *scrubbing) { stored.ReadTo = nanosOf(to) }) })
}

// Mark records whether a listed version is damaged, and listings then show that. Its file and its lock stay.
// A version that has been deleted meanwhile is no error.
func (s *Store) Mark(v remote.Version, isBad bool) error {
	err := s.with(v, func(t *txn, file string, r row) error {
		switch {
		case r.Arrived != nanosOf(v.Uploaded):
			return nil
		case isBad:
			return errors.Join(t.noteFinding(), t.noteDamage(t.marks.Put([]byte(file), markOf(file, r))))
		}
		return errors.Join(t.noteFinding(), t.unmark(file))
	})
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	return err
}

// MarkedNames returns the names of which a version may be marked.
func (s *Store) MarkedNames() (map[string]bool, error) {
	names := map[string]bool{}
	return names, s.update(func(t *txn) error {
		return t.marks.ForEach(func(file, _ []byte) error {
			name, _ := backupdir.SplitKeptPath(string(file))
			names[name] = isName(name)
			return nil
		})
	})
}

func markOf(file string, r row) []byte { return encode([]byte(file), row{Arrived: r.Arrived}) }

func (t *txn) isMarked(file string, r row) bool {
	mark := t.marks.Get([]byte(file))
	return mark != nil && bytes.Equal(mark, markOf(file, r))
}

func (t *txn) unmark(file string) error { return t.noteDamage(t.marks.Delete([]byte(file))) }

func (t *txn) lookAtFolders() error {
	const behindSlash = "0"
	from := []byte{1} // the totals come before it
	for range maxFolders {
		key, _ := t.rows.Cursor().Seek(from)
		if key == nil {
			break
		}
		file := string(key)
		from = []byte(path.Dir(file) + behindSlash)
		if t.isTaken(file) {
			continue
		}
		if err := t.noteMissing(file); err != nil {
			return err
		}
	}
	return nil
}

// noteMissing forgets a row whose file is gone.
func (t *txn) noteMissing(file string) error {
	return errors.Join(t.forget(file), t.unmark(file), t.noteFinding())
}

// noteFinding starts from the clock, so that a rebuilt database repeats no number.
func (t *txn) noteFinding() error {
	return t.changeScrubbing(func(s *scrubbing) { s.Last = max(s.Last+1, t.clock.Now().UnixMilli()) })
}

// scrubbing returns the zero value if it is absent or damaged. That only costs some reading.
func (t *txn) scrubbing() scrubbing {
	stored, err := decode[scrubbing](scrubbingKey, t.marks.Get(scrubbingKey))
	if err != nil {
		return scrubbing{}
	}
	return stored
}

func (t *txn) changeScrubbing(change func(*scrubbing)) error {
	before := t.scrubbing()
	after := before
	change(&after)
	if after == before {
		return nil
	}
	t.changed = true
	return t.noteDamage(t.marks.Put(scrubbingKey, encode(scrubbingKey, after)))
}
