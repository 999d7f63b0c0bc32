// Package tree shows a vault's snapshots as one read-only tree, by ID, time, host and tag, and reads
// its files at any offset. It does not know FUSE or HTTP, nor how a vault is reached. It stands on
// vault/catalog and snapshot.
package tree
