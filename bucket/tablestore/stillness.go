package tablestore

import "time"

// Stillness tells since when some rows have not changed.
type Stillness struct {
	store   *Store
	version Version
	since   time.Time // no transaction or commit of that version is later
}

// Stillness begins to observe the table.
func (s *Store) Stillness() Stillness {
	loads, top := s.local.resets.Load(), s.local.durable.Load()
	since := time.UnixMilli(top.Time)
	if committed := s.current().Commit.Time; committed.After(since) { // a takeover changes rows without a transaction
		since = committed
	}
	return Stillness{s, Version{loads, top.Number}, since}
}

// Since returns a time after which no row with one of some prefixes has changed. That is now unless an earlier one is certain.
func (st Stillness) Since(now time.Time, prefixes [][]byte) time.Time {
	ranges := keyRanges(Disjoint(prefixes))
	changed := false
	_, known := st.store.Changed(st.version, func(key []byte) { changed = changed || ranges.has(key) })
	if changed || !known || st.since.After(now) {
		return now
	}
	return st.since
}
