// Package catalog lists snapshots, resolves names such as "latest", opens a snapshot or object for reading,
// and says when each source was last backed up. It changes nothing in the vault.
package catalog
