// Package memvault is a vault in memory for tests: a ledger, and holders that can fail in every way that a table
// must survive. It does not know what a manifest or a log means. It stands on the interfaces of tablestore and logs.
package memvault
