// Package sessiontest takes single steps of the ledger's protocol for tests, such as those after which a run is killed.
// It stands on vault, and makes no backups, so the tests of their private parts can use it.
package sessiontest
