package history

import "holdfast/ledger"

// TagSource returns the source of all tag records, in every vault.
func TagSource() [16]byte { return [16]byte([]byte("holdfast tags v1")) }

// IsTagRecord reports whether an entry changes the tags of snapshots. Members take it for a snapshot.
func (l Link) IsTagRecord() bool {
	return l.Entry.Kind == ledger.KindSnapshot && l.Entry.Source == TagSource()
}

// IsSnapshot reports whether an entry is a backup, a checkpoint or an object.
func (l Link) IsSnapshot() bool {
	return l.Entry.Kind == ledger.KindSnapshot && !l.IsTagRecord() && !l.IsBucketCommit()
}
