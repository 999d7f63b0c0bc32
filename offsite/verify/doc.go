// Package verify tells whether an object of an off-site copy holds what its name promises. It needs no key: shards
// are named by their hashes, and the ledger's files are signed. It stands on layout, ledger and store.
package verify
