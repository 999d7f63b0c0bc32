package history

import "holdfast/ledger"

// BucketSource returns the source of all bucket commits, in every vault.
func BucketSource() [16]byte { return [16]byte([]byte("holdfast bucket1")) }

// IsBucketCommit reports whether an entry records a state of the vault's buckets. Members take it for a
// snapshot. Its tree is empty, and all of its segments but the last are logs, which are no sealed files.
func (l Link) IsBucketCommit() bool {
	return l.Entry.Kind == ledger.KindSnapshot && l.Entry.Source == BucketSource()
}

// ShowsLife reports whether an entry shows that its device still stores data. Holds and tag records do not.
func (l Link) ShowsLife() bool { return l.IsSnapshot() || l.IsBucketCommit() }
