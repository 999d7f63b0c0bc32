package tablestore

import "bytes"

// mostListed is how many saved changes Changed lists before it gives up. The file cannot grow meanwhile.
const mostListed = 1 << 20

// stayListed is how many of a new base's last transactions the writer keeps in the index of changes. The commit has made
// some of them itself. Without them, a caller of Changed who was up to date before it would have to read all rows.
const stayListed = 16

// SavedWeight returns about how many bytes the rows have. It may lack the last 16 MiB of changes.
func (s *Store) SavedWeight() int64 { return s.local.saved.Load().Rows }

// Changed calls f with the key of each row that has changed since a Version, perhaps more than once, and returns the
// present Version. Known is false if this copy of the table cannot tell, as for the zero Version; any row may then have changed.
func (s *Store) Changed(since Version, f func(key []byte)) (now Version, known bool) {
	l := s.local
	loads, top := l.resets.Load(), l.durable.Load()
	now = Version{loads, top.Number}
	if since == (Version{}) || since.loads != loads || since.transaction > top.Number {
		return now, false
	}
	if since == now {
		return now, true
	}
	for c := range top.after(since.transaction) {
		f(c.Key)
	}
	if top.floor > since.transaction {
		listed := 0
		err := l.walk(changedBucket, changedKey(since.transaction+1, nil), func(_ *view, key []byte, _ uint64, _ []byte) error {
			if listed++; listed > mostListed {
				return errEnough
			}
			f(bytes.Clone(key[8:]))
			return nil
		})
		l.saving.Lock() // so that a shortening of the index which the walk has seen shows in Base
		defer l.saving.Unlock()
		if err != nil || listed > mostListed || l.saved.Load().Base > since.transaction {
			return now, false
		}
	}
	return now, l.resets.Load() == loads
}
