// Package offsite keeps a complete copy of a vault's ciphertext in a folder or a bucket, under the provider's locks.
// It adds destinations, updates them, and checks a copy from another machine. It decrypts nothing and restores
// nothing; package download reads a copy. It stands on vault, and on the packages below offsite.
//
// The invariant, which TestYearsOfRuns checks: after a run, every object of the copy that the vault has not finally
// released is locked for the promised time. A run deletes an object only if the members vouch for its release now,
// and a run has brought that release to the destination at least 60 days before; on a full disk, the parity of released
// shards goes sooner. A copy that is behind keeps a whole snapshot of each source, which TestYearsOnASmallDisk checks.
package offsite
