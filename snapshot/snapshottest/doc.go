// Package snapshottest has what the tests of snapshot, archiver and restorer share: a store
// in memory, random trees of files, and ways to compare them. It imports neither the
// archiver nor the restorer, so that their own tests can import it.
package snapshottest
