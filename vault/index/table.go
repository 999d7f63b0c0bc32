package index

// The tables, and the keys of the first.
const (
	tableState    = "state"    // format, and how far members have been asked
	tableChunks   = "chunks"   // kind and chunk ID -> spots
	tableClaims   = "claims"   // claim number -> claim
	tableEntries  = "entries"  // entry -> progress
	tableSegments = "segments" // segment -> Segment
	tablePlaces   = "places"   // segment -> moves of its shards
	tableHolders  = "holders"  // node -> Holder
	tableObjects  = "objects"  // keyed hash of an object's CID -> entries

	keyFormat = "format"
)

func tables() []string {
	return []string{tableState, tableChunks, tableClaims, tableEntries, tableSegments, tablePlaces, tableHolders, tableObjects}
}

// tx reads and, in an update, writes tables.
type tx interface {
	// get returns nil for what is not there. The bytes are valid, and not to be
	// changed, until the transaction ends.
	get(table, key string) []byte
	// getFixed is get for a table that is never written again. It notes in at where the record lies, and
	// reads it from there the next time. The bytes are valid until the next call.
	getFixed(table, key string, at *extent) []byte
	put(table, key string, value []byte) error
	// tags makes and checks the tags of the records.
	tags() *tagger
	// settled returns what the look-ups in this state of the tables have read. In an update it is empty.
	settled() *settled
	// each calls f for every record of a table from a key on, in the order of the keys,
	// until it returns false. Nothing is written meanwhile.
	each(table, from string, f func(key string, value []byte) bool)
	// drop empties a table; put makes one that is not there.
	drop(table string) error
}

// database keeps tables. An update happens whole or not at all.
type database interface {
	view(f func(tx)) error
	update(f func(tx) error) error
	close() error
}
